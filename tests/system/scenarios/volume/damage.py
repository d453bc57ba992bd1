"""A damaged filesystem is named, stays with its node, and is repaired by the advised command."""
import pytest

from harness.protect_steps import findings, settle
from scenarios.kernels.steps import app, await_mirror, await_owner, await_status, refuses, start, with_kernels
from tools import wait_for

FOLDER = "/srv/notes"


def follow_advice(pair):
    advice = findings(pair.beta, "filesystem-damaged")[0]["next"].split("on alpha: clusterctl ")[1]
    refuses(pair.beta, advice + " --yes", "as root on alpha")
    refuses(pair.alpha, advice, "needs --yes")
    pair.alpha.clusterctl(advice + " --yes")
    wait_for("the end of the warning", lambda: not any(findings(node, "filesystem-damaged") for node in pair.both), 60, 1)
    assert pair.alpha.sh(f"cat {FOLDER}/word") == "kept\n"
    await_owner(pair.alpha)


def damage(pair, name, device, mount):
    """The kernel records the error when it reads the directory, and `e2fsck -p` leaves its repair to a person."""
    pair.alpha.sh(f"mkdir -p {mount}/lost; touch {mount}/lost/file; clusterctl offline {name}; "
                  f"debugfs -w -R 'zap_block -f /lost -p 1 0' {device}; clusterctl online app; ls {mount}/lost || true")
    await_status(pair.beta, "has recorded errors")


def play(pair, name, device, mount):
    alpha, beta = pair.both
    alpha.sh(f"echo kept >{FOLDER}/word")
    damage(pair, name, device, mount)
    assert beta.group("app")["failover"]["answer"] == "at-risk"
    refuses(beta, "move app", "has recorded errors")
    follow_advice(pair)
    damage(pair, name, device, mount)
    alpha.clusterctl("offline app")
    refuses(alpha, "online app", "")
    await_status(beta, "stays offline until it is repaired")
    alpha.systemctl("reload", "clusterd")
    await_status(alpha, "stays offline until it is repaired")
    await_status(beta, "stays offline until it is repaired")
    follow_advice(pair)
    settle(alpha)
    alpha.clusterctl("move app beta")
    assert beta.sh(f"cat {FOLDER}/word") == "kept\n"


@pytest.mark.pair(storage="shared-disk")
def test_shared_disk(pair):
    device = pair.unused_disks.pop()
    pair.alpha.sh(f"mkfs.ext4 -qF {device}")
    for node in pair.both:
        node.sh(f"mkdir {FOLDER}")
    start(pair, app(f'<filesystem name="notes" device="{device}" mount="{FOLDER}" type="ext4" protection="permit"/>'
                    '<dummy name="server" depends="notes"/>'))
    play(pair, "notes", device, FOLDER)


@pytest.mark.load(1)
@with_kernels(storage="mirror")[1]
def test_mirror(pair):
    pair.alpha.sh(f"mkdir {FOLDER}")
    start(pair, app())
    pair.alpha.clusterctl(f"add data {FOLDER} --group app --storage mirror --size 64M")
    await_mirror(pair)
    play(pair, "app-volume-data", "/dev/drbd0", "/var/lib/clusterd-data/volumes/app-volume")
    pair.alpha.sh("mkdir -p /boot; touch /boot/vmlinuz-99.0")
    await_status(pair.beta, "lacks the module drbd")
