"""Boots the current programs on what a release has stored on whole machines. See docs/internals/compatibility.md.

The fixture "habits" has a hold, a pin, a seal and a database's stand-in unit. The fixture "positions" has a mirror on real DRBD."""
import os
import pathlib

import pytest

from harness import TOP
from harness.network import SERVICE
from harness.protect_steps import findings, patiently, settle
from harness.votes import QUORUM
from scenarios.kernels.steps import app, await_mirror, await_owner, await_status, start, succeeds, with_kernels
from tools import run, wait_for

COMPAT = pathlib.Path(TOP, "tests/compat")
RECORDS = pytest.mark.skipif("CLUSTERD_RECORD" not in os.environ, reason="CLUSTERD_RECORD names no release")
WITH_SERVERS = pytest.mark.pair(release="bookworm", stage="off", alike=True,
                                installed=("mosquitto", "mosquitto-clients", "redis-server", "curl"))
WITH_DRBD = with_kernels(storage="mirror")[1]
REPLACED = ("etc/clusterd", "var/lib/clusterd", "etc/systemd/system", "etc/mosquitto", "etc/redis", "var/lib/mosquitto")
SETTINGS = {"/etc/redis/redis.conf": "dir /var/lib/redis\nbind 127.0.0.1\n",
            "/etc/mosquitto/mosquitto.conf": "listener 1883\nallow_anonymous true\npersistence true\n"
                                             "persistence_location /var/lib/mosquitto/\n"}
MIRROR = "/var/lib/clusterd-data/mirrors/app-volume.img"


def of_each_release(name):
    archives = sorted(COMPAT.glob(f"*/machines-{name}.tar.xz"))
    return pytest.mark.parametrize("archive", [pytest.param(path, id=path.parent.name) for path in archives])


def pack(pair, folder, name):
    archive = COMPAT / os.environ["CLUSTERD_RECORD"] / f"machines-{name}.tar.xz"
    assert not archive.exists(), "A fixture is never recorded again."
    run(["cp", pair.disks[QUORUM], folder / "quorum"])
    run(["tar", "--create", "--sparse", "--xz", "--file", archive, "--directory", folder, *os.listdir(folder)], timeout=300)


def unpack(pair, folder, archive):
    run(["tar", "--extract", "--file", archive, "--directory", folder], timeout=120)
    run(["dd", f"if={folder}/quorum", f"of={pair.disks[QUORUM]}", "bs=1M", "conv=notrunc"])


def use_image(node, image):
    """The seals of copies name inodes and birth times, which only an image keeps."""
    place = pathlib.Path(node.directory, "image")
    run(["mount", "--mkdir", "-o", "loop", image, place])
    for name in ("redis", "clusterd-data"):
        (place / name).mkdir(exist_ok=True)
        node.devices[f"/var/lib/{name}"] = str(place / name)
    run(["chown", "--reference", f"{node.root}/var/lib/redis", place / "redis"])
    return place


def pin(node, is_on):
    """`update` gives this command while the nodes have different versions of an application."""
    node.sh("curl -sSf --unix-socket /run/clusterd/clusterd.sock -H 'Content-Type: application/json' localhost/v1/commands "
            f"""-d '{{"verb": "hold", "target": "mosquitto", "on": {str(is_on).lower()}}}'""")
    wait_for("the pin", lambda: bool(findings(node, "group-pinned")) == is_on, 60, 1)


def is_held(node):
    return any(resource.get("hold") for resource in node.group("mosquitto")["resources"])


@RECORDS
@WITH_SERVERS
def test_record_habits(pair, tmp_path):
    alpha, places = pair.alpha, {}
    for node in pair.both:
        run(["mkfs.ext4", "-q", "-b", "4096", f"{node.directory}/data.img", "2G"])
        places[node] = use_image(node, f"{node.directory}/data.img")
        run(["find", f"{node.root}/etc/mosquitto", "-type", "f", "-delete"])
        for path, text in SETTINGS.items():
            node.write(path, text)
    pair.install_and_boot()
    pair.beta.systemctl("disable", "--now", "mosquitto", "redis-server")
    alpha.sh("mosquitto_pub -q 1 -r -t word -m kept; systemctl restart mosquitto; redis-cli set word kept")
    pair.setup("--protect", "mosquitto", "--storage", "copy")
    alpha.clusterctl("protect redis-server --address 10.0.0.101 --group cache --no-test --yes")
    settle(alpha)
    alpha.sh("redis-cli save; systemctl stop mosquitto")
    wait_for("the hold", lambda: is_held(pair.beta), 60, 1)
    pin(alpha, True)
    pair.flush()
    for node in reversed(pair.both):
        node.power_cut(at_once=True)
    for node in pair.both:
        run(["tar", "--create", "--numeric-owner", "--file", tmp_path / f"{node.name}.tar", "--directory", node.root, *REPLACED])
        run(["mount", "-o", "remount,ro", places[node]])
        run(["e2image", "-raf", f"{node.directory}/data.img", tmp_path / f"{node.name}.img"])
    pack(pair, tmp_path, "habits")


@WITH_SERVERS
@of_each_release("habits")
def test_habits(pair, archive, tmp_path):
    alpha, beta = pair.both
    unpack(pair, tmp_path, archive)
    pair.install_and_boot()
    for node in pair.both:
        node.power_off()
        run(["rm", "-rf", *(f"{node.root}/{path}" for path in REPLACED)])
        run(["tar", "--extract", "--numeric-owner", "--file", tmp_path / f"{node.name}.tar", "--directory", node.root])
        use_image(node, tmp_path / f"{node.name}.img")
        assert any("__unit start" in path.read_text() for path in pathlib.Path(node.root).glob("etc/systemd/system/redis*/*"))
    with pair.expecting("takeover"):
        pair.boot()
        primary = pair.await_online("cache")
    wait_for("the hold and the pin", lambda: is_held(beta) and findings(beta, "group-pinned"), 60, 1)
    assert not succeeds(beta, "ls /var/lib/mosquitto"), "the standby's directory is not sealed"
    assert not alpha.pids("mosquitto"), "the held unit was started"
    patiently("the unit to start", lambda: alpha.sh("systemctl start mosquitto; systemctl is-active mosquitto"))
    assert "update" in alpha.clusterctl("move mosquitto", code=5)
    pin(alpha, False)
    settle(alpha)
    alpha.clusterctl("move mosquitto")
    assert alpha.sh(f"mosquitto_sub -h {SERVICE} -t word -C 1 -W 30") == "kept\n"
    server = primary.pids("redis-server")
    assert primary.sh("systemctl restart redis-server; redis-cli get word") == "kept\n"
    assert primary.pids("redis-server") != server, "the stand-in unit has not restarted the server"


@RECORDS
@WITH_DRBD
def test_record_positions(pair, tmp_path):
    """Beta's backup is from the same generation of DRBD, so only the position shows that it is old."""
    start(pair, app())
    pair.alpha.sh("mkdir /srv/notes")
    pair.alpha.clusterctl("add data /srv/notes --group app --storage mirror --size 64M --name notes")
    await_mirror(pair)
    pair.beta.sh(f"cp {MIRROR} {MIRROR}.backup")
    pair.alpha.sh("echo kept >/srv/notes/word")
    for order in ("move app beta", "move app alpha", "offline app"):
        settle(pair.alpha)
        pair.alpha.clusterctl(order)
    for node in reversed(pair.both):
        node.sh(f"systemctl stop clusterd; drbdadm down all; cd /; tar --create --sparse --file /host/{node.name}.tar "
                "etc/clusterd etc/drbd.d var/lib/clusterd var/lib/clusterd-data --no-recursion srv")
        run(["cp", node.shared / f"{node.name}.tar", tmp_path])
    pack(pair, tmp_path, "positions")


@WITH_DRBD
@of_each_release("positions")
def test_positions(pair, archive, tmp_path):
    unpack(pair, tmp_path, archive)
    for node in pair.both:
        run(["tar", "--extract", "--file", tmp_path / f"{node.name}.tar", "--directory", node.root])
        node.sh("mkdir /srv/notes")
    pair.beta.sh(f"mv {MIRROR} {MIRROR}.current; mv {MIRROR}.backup {MIRROR}")
    pair.install_and_boot()
    for node in pair.both:
        node.start_clusterd()
    await_status(pair.alpha, "is older than it was")
    pair.beta.sh(f"mv {MIRROR}.current {MIRROR}")
    await_mirror(pair)
    pair.alpha.clusterctl("move app beta")
    pair.alpha.clusterctl("online app")
    await_owner(pair.beta)
    assert pair.beta.sh("cat /srv/notes/word") == "kept\n"
