"""A program writes to a reserved iSCSI disk through faults of the nodes, the network and the array."""
import pathlib
import shutil
import time

import pytest

from harness import TOP
from harness.network import link_cut, switch_drops
from harness.output import announce
from harness.votes import QUORUM
from scenarios.kernels.iscsi_array import PORTALS, WITH_INITIATORS, connect_array, lun, switch_on
from scenarios.kernels.steps import app, start, succeeds
from tools import run, wait_for
from writer import read_records

pytestmark = [*WITH_INITIATORS, pytest.mark.pair(machines="qemu")]
RESOURCES = f"""<disk name="disk" device="{lun(0)}" protection="reservation"/>
<filesystem name="data" device="{lun(0)}" mount="/srv" type="ext4" depends="disk"/>
<process name="writer" command="/usr/bin/python3 -B /host/writer.py /srv/records /host/acknowledged" depends="data"
         stop-timeout="5s"/>"""
LOST_DISK = ("restarted", "restarts-used-up", "failover")
# A machine that stands still keeps its mount. Only the reservation protects the disk, and the audit shows that it does.
STANDSTILL = ("takeover", "permit-ended", "taken-over-while-running", "two-owners", *LOST_DISK)


def acknowledged(node):
    return [int(line.split()[0]) for line in (node.shared / "acknowledged").read_text().split("\n")[:-1]]


def await_writes(*nodes):
    def count():
        return sum(len(acknowledged(node)) for node in nodes)
    before = count()
    wait_for("further records", lambda: count() > before + 5, 300, 0.5)


def permits(pair):
    return [source for node in pair.both if (source := node.status()["permit"]["source"]) != "none"]


def await_joined(pair):
    wait_for("the nodes to join, and to see the quorum disk", lambda: permits(pair) == ["joined"] * 2 and all(
        node.status()["quorum"]["state"] in ("ok", "slow") for node in pair.both), 300, 2)


def owner_loses_power(pair, _):
    pair.alpha.power_cut()
    await_writes(pair.beta)
    pair.alpha.boot()


def stand_still(pair, stop, resume):
    stop()
    await_writes(pair.alpha)
    before = len(acknowledged(pair.beta))
    resume()
    await_joined(pair)
    await_writes(pair.alpha)
    assert len(acknowledged(pair.beta)) <= before + 1  # One record may have reached the disk before.


def owner_hangs(pair, _):
    freezer = pathlib.Path(pair.beta.payload(), "cgroup.freeze")
    stand_still(pair, lambda: freezer.write_text("1"), lambda: freezer.write_text("0"))


def owner_loses_the_array(pair, _):
    with switch_drops(f"iifname {pair.alpha.port} ip daddr {PORTALS[0]}"):
        await_writes(pair.beta)


def owner_is_paused(pair, _):
    """Its clock stops too, so its permit seems valid to it."""
    beta = pair.beta
    beta.sh("dmesg --clear")
    stand_still(pair, lambda: beta.emulator.tell("stop"), lambda: beta.emulator.tell("cont"))
    assert "reservation conflict" in beta.sh("dmesg")
    beta.sh(f"date -s @{time.time()}")


def network_is_bad(pair, _):
    for node in pair.both:
        node.sh(f"""tc qdisc add dev eth0 root handle 1: prio bands 5
            tc qdisc add dev eth0 parent 1:4 netem delay 100ms 50ms loss 10%
            tc qdisc add dev eth0 parent 1:5 netem delay 20ms 10ms loss 1%
            tc filter add dev eth0 protocol ip u32 match ip dst {pair.other(node).address} flowid 1:4
            tc filter add dev eth0 protocol ip u32 match ip dst {PORTALS[0]} flowid 1:5""")
    end = time.monotonic() + 40
    while time.monotonic() < end:
        await_writes(pair.alpha)
    assert len(permits(pair)) == 2
    for node in pair.both:
        node.sh("tc qdisc del dev eth0 root")


def array_loses_power(_, array):
    holder = array.shell("cat /sys/kernel/config/target/core/iblock_0/disk0/pr/res_holder")
    assert "alpha" in holder
    array.power_cut()
    switch_on(array)
    assert (array.shared / "holder-at-boot").read_text() == holder


def nodes_lose_each_other(pair, _):
    with link_cut(*pair.both):
        time.sleep(20)  # This is longer than a permit.
        assert len(wait_for("a permit", lambda: permits(pair), 60, 1)) == 1


def audit(pair, image):
    pair.alpha.clusterctl("offline app")
    assert not any(succeeds(node, "mountpoint /srv") for node in pair.both)
    run(["e2fsck", "-fn", image])
    run(["debugfs", "-R", f"dump /records {pair.base}/records", image])
    written = read_records(pathlib.Path(pair.base, "records").read_bytes())
    numbers = acknowledged(pair.alpha) + acknowledged(pair.beta)
    assert max(numbers) <= len(written), "acknowledged records are lost"
    assert len(numbers) == len(set(numbers)), "a record was acknowledged twice"


def test_faults(pair):
    array = connect_array(pair)
    array.shell("truncate -s 1G /host/0; losetup --set-capacity /dev/loop0")
    for node in pair.both:
        shutil.copy(f"{TOP}/tests/lab/writer.py", node.shared)
        (node.shared / "acknowledged").touch()
        node.at_boot += f"; ln -sf {lun(1)} {QUORUM}"
        node.sh("sed -i '/^node.session.timeo.replacement_timeout/s/=.*/= 5/' /etc/iscsi/iscsid.conf")
    pair.install_and_boot()
    pair.alpha.sh(f"mkfs.ext4 -q {lun(0)}")
    start(pair, app(RESOURCES))
    await_joined(pair)
    await_writes(pair.alpha)
    for fault, kinds in ((owner_loses_power, ()), (owner_hangs, STANDSTILL), (owner_loses_the_array, LOST_DISK),
                         (owner_is_paused, STANDSTILL), (network_is_bad, ()), (array_loses_power, LOST_DISK),
                         *[(nodes_lose_each_other, ("takeover", "permit-ended"))] * 3):
        announce(fault.__name__)
        with pair.expecting(*kinds):
            fault(pair, array)
            await_joined(pair)
            await_writes(*pair.both)
    audit(pair, array.shared / "0")
