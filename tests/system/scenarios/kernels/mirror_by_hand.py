"""DRBD that the administrator has configured. An outdated copy is served only when the administrator accepts the loss."""
import time

from harness.network import switch_drops
from scenarios.kernels.steps import (SPARE, app, await_mirror, await_owner, await_status, move,
                                     refuses, start, succeeds, with_kernels)

pytestmark = with_kernels(storage="mirror")
DRBD = f"""resource r0 {{
  device /dev/drbd0; disk {SPARE}; meta-disk internal; protocol C;
  disk {{ fencing resource-and-stonith; }}
  handlers {{ fence-peer "/usr/bin/clusterctl mirror fence-peer"; }}
  on alpha {{ address 10.0.0.11:7789; }}
  on beta {{ address 10.0.0.12:7789; }}
}}
"""
RESOURCES = '<mirror name="disk" drbd="r0"/><filesystem name="data" device="/dev/drbd0" mount="/srv" type="ext4" depends="disk"/>'


def prepare(pair):
    for node in pair.both:
        node.add_own_disk(SPARE, "64M")
        node.write("/etc/drbd.d/r0.res", DRBD)
    pair.install_and_boot()
    for node in pair.both:
        node.sh("modprobe drbd; drbdadm create-md --force r0; drbdadm up r0")
        node.at_boot = f"hostname {node.name}; mkdir -p /run/lock; modprobe drbd; drbdadm up r0"
    pair.alpha.sh("drbdadm wait-connect r0; drbdadm primary --force r0; mkfs.ext4 -q /dev/drbd0; drbdadm secondary r0")
    start(pair, app(RESOURCES))
    await_mirror(pair)


def served_by(node):
    await_owner(node)
    return node.sh("cat /srv/file").strip()


def test_outdated_copy(pair):
    alpha, beta = pair.both
    prepare(pair)
    alpha.sh("echo first >/srv/file; sync")
    move(beta)
    assert served_by(beta) == "first"
    move(alpha)

    with switch_drops("tcp dport 7789", "tcp sport 7789"):
        alpha.sh("echo second >/srv/file; sync")
        assert "old_copies" in alpha.status()
        refuses(alpha, "move app", "outdated")
        alpha.power_cut()
        await_status(beta, "online --alone")
        for pause in (0, 20):
            time.sleep(pause)
            beta.sh("drbdadm role r0 | grep ^Secondary; ! mountpoint /srv")
        alpha.boot()
        assert served_by(alpha) == "second"
    await_mirror(pair)
    alpha.power_cut()
    assert served_by(beta) == "second"

    beta.sh("echo third >/srv/file; sync")
    beta.power_cut()
    alpha.boot()
    await_status(alpha, "online --alone")
    assert not succeeds(alpha, "echo yes | clusterctl mirror accept-loss r0")
    alpha.clusterctl("mirror accept-loss r0", input="r0\n")
    assert served_by(alpha) == "second"

    beta.boot()
    await_status(alpha, "discard its changes on beta: drbdadm connect --discard-my-data r0")
    beta.sh(f"grep -aq third {SPARE}; drbdadm connect --discard-my-data r0")
    await_mirror(pair)
    assert served_by(alpha) == "second"
