"""The console's page of each kind of group. The steps are in tests/browser/kinds.test.mjs."""
import shlex

import pytest

from harness.network import CLIENT
from scenarios.console.chromium import Calls, drive
from scenarios.kernels import steps
from scenarios.protect.contained_applications import PODMAN_SETTINGS
from tools import wait_for

SERVERS = ("samba", "nfs-ganesha", "nfs-ganesha-vfs", "cups", "redis-server", "podman", "runc", "busybox-static")
ADDITIONS = ("share /srv/office --protocol smb --group smb --address 10.0.0.101 --storage copy",
             "share /srv/projects --protocol nfs --clients 10.0.0.0/24 --group nfs --address 10.0.0.102 --storage copy",
             f"printer plotter --device socket://{CLIENT}:9100 --group cups --address 10.0.0.103 --storage copy",
             "database redis --name cache --group database --address 10.0.0.104 --data /srv/cache --port 6390",
             "address 10.0.0.105/24 --group address")
# The machine's own disk is an overlay, on which podman cannot keep its overlays.
STORAGE = '[storage]\ndriver = "vfs"\nrunroot = "/run/containers/storage"\ngraphroot = "/var/lib/containers/storage"\n'
CONTAINER = """<group name="container" preferred="alpha">
  <container name="sleeper" engine="podman" image="localhost/tiny" command="/bin/busybox sleep 1d" options="--network none"/>
</group>"""


def start(pair, group, **options):
    """The console's user comes first, because a file server's accounts follow it to the other node."""
    for node in pair.both:
        node.sh("useradd --uid 50000 --gid users ann; echo ann:lab-password | chpasswd")
    steps.start(pair, group, **options)


def play(pair, groups):
    pair.alpha.clusterctl("console --enable --admin ann")
    for group in groups.split():
        pair.await_online(group, on=pair.alpha)
    wait_for("the standby", lambda: all(each["failover"]["answer"] == "automatic" for each in pair.beta.status()["groups"]), 180, 2)
    pair.flush()
    drive("kinds", Calls(pair), GROUPS=groups)


@pytest.mark.load(1)
@pytest.mark.pair(release="bare", installed=SERVERS, short_timers=True)
def test_servers(pair):
    for node in pair.both:
        node.write("/etc/containers/containers.conf", PODMAN_SETTINGS)
        node.write("/etc/containers/storage.conf", STORAGE)
        node.sh("tar -c /bin/busybox | podman import - localhost/tiny; install -d -m 750 -o redis /srv/cache")
    start(pair, CONTAINER)
    for addition in ADDITIONS:
        pair.alpha.clusterctl("add", *shlex.split(addition), "--yes")
    play(pair, "smb nfs cups database container address")


@pytest.mark.load(1)
@pytest.mark.pair(machines="uml", release="bare", storage="mirror")
def test_mirror(pair):
    start(pair, '<group name="mirror" preferred="alpha"><dummy name="idle"/></group>', permit_s=30)
    pair.alpha.sh("mkdir /srv/mirrored")
    pair.alpha.clusterctl("add data /srv/mirrored --group mirror --storage mirror --size 64M")
    steps.await_mirror(pair)
    play(pair, "mirror")
