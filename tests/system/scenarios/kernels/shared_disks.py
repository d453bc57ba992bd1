"""`add filesystem` and enlarged disks, with real iSCSI, reservations and multipath. A third machine is the storage array."""
import json
import os

import pytest

from harness.output import say
from harness.protect_steps import settle
from harness.votes import QUORUM
from scenarios.kernels.iscsi_array import MULTIPATH, WITH_INITIATORS, connect_array, lun
from scenarios.kernels.steps import COMMON, SPARE, app, await_owner, await_status, move, output_of, refuses, start, succeeds
from tools import wait_for

pytestmark = WITH_INITIATORS


def refuse_harmful_disks(pair):
    add = "add filesystem --protection permit --mount /srv/x "
    refuses(pair.alpha, add + f"{QUORUM} --format ext4", "quorum disk")
    refuses(pair.alpha, add + f"{pair.alpha.emulator.disk_prefix}a --format ext4", "belongs to the machine")
    refuses(pair.alpha, add + lun(0), "add --format")
    refuses(pair.alpha, add + pair.alpha.sh("echo /dev/$(ls /sys/block/dm-0/slaves | head -n 1)").strip(), MULTIPATH)
    refuses(pair.alpha, add + f"{SPARE} --format ext4", "not one shared disk")
    assert not succeeds(pair.alpha, f"blkid -p {SPARE} || test -e /srv/x"), "the undo has left something"
    for node in pair.both:  # As in two clones of a virtual machine.
        node.sh(f"mkfs.ext4 -q -U 0fc63daf-8483-4772-8e79-3d69d8477de4 {SPARE}")
    refuses(pair.alpha, add + f"{SPARE} --format ext4", "never erases")
    refuses(pair.alpha, f"add filesystem {SPARE} --mount /srv/x --yes", "add --protection permit")
    pair.alpha.sh(f"mkdir /srv/x; mount {SPARE} /srv/x; touch /srv/x/kept; echo '{SPARE} /srv/x ext4 noatime 0 2' >/etc/fstab")
    refuses(pair.beta, add + SPARE, "Run this command on alpha")
    refuses(pair.alpha, add + SPARE, "not one shared disk")
    pair.alpha.sh(f"test -e /srv/x/kept; grep ^{SPARE} /etc/fstab; umount /srv/x")


def take_over_a_mount(pair):
    pair.alpha.sh(f"mkfs.xfs -q {lun(1)}; mkdir /srv/b; mount {lun(1)} /srv/b; echo kept >/srv/b/file")
    for node in pair.both:
        node.sh(f"printf '# kept\\nUUID=%s /srv/b xfs noatime,nofail 0 0\\n' $(blkid -p -o value -s UUID {lun(1)}) >/etc/fstab")
    user = pair.alpha.sh("sleep 600 </srv/b/file &>/dev/null & echo $!").strip()
    refuses(pair.alpha, f"add filesystem {lun(1)} --mount /srv/b", f"sleep ({user})")
    pair.alpha.sh(f"kill {user}")
    pair.alpha.clusterctl(f"add filesystem {lun(1)} --mount /srv/b")
    pair.alpha.sh("grep kept /srv/b/file; findmnt -O noatime /srv/b")
    for node in pair.both:
        node.sh("grep -x '# kept' /etc/fstab; ! findmnt --fstab /srv/b")


def add_disks(pair):
    device = pair.alpha.sh(f"realpath {lun(0)}").strip()
    command = f"add filesystem {device} --mount /srv/a --format ext4"
    plan = json.loads(pair.alpha.clusterctl(command + " --dry-run --json"))
    assert plan["protection"] == "reservation" and plan["device"].startswith("/dev/disk/by-id/wwn-"), f"the plan is {plan}"
    assert not succeeds(pair.alpha, f"blkid -p {lun(0)} || test -e /srv/a"), "the dry run has changed something"
    pair.alpha.clusterctl(command)
    assert "Exclusive" in pair.beta.sh(f"sg_persist --read-reservation {lun(0)}"), "the disk is not reserved"
    assert "Nothing to do" in pair.alpha.clusterctl(command), "the repeated command did something"
    take_over_a_mount(pair)
    pair.alpha.sh(f"echo , | sfdisk -q {lun(2)}; udevadm settle")
    pair.beta.sh(f"blockdev --rereadpt {lun(2)}; udevadm settle")
    refuses(pair.alpha, f"add filesystem {lun(2)} --mount /srv/a/c --format ext4", "partition table")
    pair.alpha.clusterctl(f"add filesystem {lun(2)}-part1 --mount /srv/a/c --format ext4 --protection permit")
    pair.beta.clusterctl(f"add filesystem {MULTIPATH} --mount /srv/d --format xfs")


def megabytes(node, device):
    return int(node.sh(f"blockdev --getsize64 {device}")) >> 20


def enlarge(array, owner, size):
    """The administrator forgets the standby."""
    for number in range(4):
        array.shell(f"truncate -s {size}M /host/{number}; losetup --set-capacity /dev/loop{number}")
    owner.sh("for each in /sys/block/sd*/device/rescan; do echo 1 >$each; done; multipathd resize map mpatha")
    owner.sh(f"echo ,+ | sfdisk -q --no-reread --no-tell-kernel -N 1 {lun(2)}; partx --update {lun(2)}")
    owner.sh(f"resize2fs {lun(0)}; resize2fs {lun(2)}-part1; xfs_growfs /srv/b; xfs_growfs /srv/d")


def grow_disks(pair, array):
    devices, mounts = (lun(0), lun(1), lun(2) + "-part1", MULTIPATH), "/srv/a /srv/b /srv/a/c /srv/d"
    enlarge(array, pair.alpha, 400)
    pair.alpha.sh(f"for each in {mounts}; do fsfreeze --freeze $each; fsfreeze --unfreeze $each; done")
    pair.alpha.clusterctl("check-standby")
    assert all(megabytes(pair.beta, each) > 390 for each in devices), "the standby has not rescanned every disk"
    enlarge(array, pair.alpha, 500)
    pair.alpha.sh(f"for each in {mounts}; do echo grown >$each/late; sync $each/late; done")
    say(f"beta sees {[megabytes(pair.beta, each) for each in devices]} MiB")
    assert megabytes(pair.beta, lun(1)) == 400, "the takeover has nothing to rescan"
    pair.alpha.power_cut()
    await_owner(pair.beta)
    pair.beta.sh(f"for each in {mounts}; do grep grown $each/late; done")
    assert all(megabytes(pair.beta, each) > 490 for each in devices), "the takeover has not rescanned every disk"
    pair.beta.clusterctl("status")
    pair.alpha.boot()
    settle(pair.beta)
    array.shell("truncate -s 700M /host/3; losetup --set-capacity /dev/loop3")
    pair.alpha.clusterctl("grow d-data")
    assert all(megabytes(node, MULTIPATH) == 700 for node in pair.both), "grow has not rescanned the paths"


def test_shared_disks(pair):
    array = connect_array(pair, multipath=True)
    for node in pair.both:
        node.add_own_disk(SPARE, "32M")
    start(pair, app())
    refuse_harmful_disks(pair)
    add_disks(pair)
    grow_disks(pair, array)


@pytest.mark.pair(installed=())
def test_truncated_disk(pair):
    """A disk of User-Mode Linux keeps its size until the next boot, so no rescan helps."""
    image = pair.add_disk(COMMON, "64M")
    start(pair, app())
    pair.alpha.clusterctl(f"add filesystem {COMMON} --mount /srv/a --format ext4 --protection permit")
    pair.beta.power_cut()
    os.truncate(image, 96 << 20)
    pair.boot(pair.beta)
    move(pair.beta)
    pair.beta.sh(f"resize2fs {COMMON}")
    output_of(pair.beta, "clusterctl check-standby")
    await_status(pair.alpha, "sees only 64.0 MiB")
    pair.enter_context(pair.expecting("restarted", "restarts-used-up"))  # The start keeps failing until the end.
    pair.beta.power_cut()
    wait_for("the takeover to fail", lambda: " at /srv/a): the filesystem has" in pair.alpha.whole_log(), 120, 1)
    assert "fsck" not in output_of(pair.alpha, "clusterctl status") + pair.alpha.journal(), "a check was run or advised"
