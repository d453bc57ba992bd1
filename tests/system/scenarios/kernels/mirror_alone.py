"""A mirror serves with nothing but its disk and the cluster's decision: without its link's address, its peer or DRBD's files."""
import time

import pytest

from harness.output import announce, say
from scenarios.kernels.steps import await_status, deny_handler, output_of
from scenarios.matrix.faults import FAULTS
from scenarios.matrix.judge import await_redundancy, await_service
from scenarios.matrix.sites import GROUP, VOLUME, WithDirectCable
from tools import wait_for

COMMON = "/etc/drbd.d/global_common.conf"
SETTING = "common { net { max-buffers 8123; } }"
LOSS_OF_THE_OWNER = ("takeover", "permit-ended", "two-owners")  # An owner that is cut off keeps its own half mounted for a moment.

pytestmark = [pytest.mark.load(1), pytest.mark.pair(**WithDirectCable.options, stage="off")]


def expect_every_write(site):
    client = site.clients[0]
    written = {write.number for write in client.writes}
    assert not written - client.read(), "acknowledged writes are missing"


def boot_alone(site, owner):
    announce("The standby is off, so the cable has no carrier, and the owner boots")
    standby = site.pair.other(owner)
    standby.power_cut(at_once=True)
    wait_for("the mark", lambda: "old_copies" in owner.status(), 60, 1)
    owner.power_off()
    site.pair.boot(owner)
    await_service(site, 120)
    assert "192.168.50." not in owner.sh("ip address"), "the link should lack its address"

    announce("An administrator suspends the writes meanwhile")
    owner.sh("drbdadm suspend-io all")
    await_status(owner, "Somebody has suspended the writes")
    assert "at risk" not in output_of(owner, "clusterctl status"), "clusterd has just started without that address"
    since = time.time()
    time.sleep(site.permit_s)
    assert not site.clients[0].since(since), "the keeper has resumed the writes"
    owner.sh("drbdadm resume-io all")
    await_service(site, 60)
    site.pair.boot(standby)


def lose_link_under_large_write(site, owner):
    announce("The mirror's link fails during a large write")
    owner.sh(f"systemd-run --collect --unit large sh -c 'while :; do dd if=/dev/zero of={VOLUME}/large bs=1M count=40 "
             "conv=fsync,notrunc; done'")
    wait_for("the large write", lambda: output_of(owner, f"test -s {VOLUME}/large && echo yes"), 60, 0.5)
    began = time.time()
    with FAULTS["direct-link"].strike(site, site.pair.other(owner)):
        await_status(owner, "Link 192.168.50.")
        await_service(site, 60)
        say(f"The longest pause was {max(site.clients[0].pauses(began, time.time())):.1f} s.")
        owner.sh(f"systemctl stop large; rm {VOLUME}/large")
        assert "takes far longer" not in output_of(owner, "clusterctl status --verbose"), "the standby's disk is blamed"


def take_over_without_the_handler(site, owner):
    announce("DRBD's handler is denied the daemon's socket, and the owner is lost")
    standby = site.pair.other(owner)
    deny_handler(standby)
    with site.pair.expecting("takeover"):
        owner.power_cut(at_once=True)
        await_service(site, 40)
    assert "Forced" in standby.sh("dmesg")
    site.pair.boot(owner)
    await_redundancy(site)
    announce("The handler is still denied, and the standby is lost")
    owner.power_cut(at_once=True)
    wait_for("the mark", lambda: "old_copies" in standby.status(), 40, 1)
    await_service(site, 40)
    site.pair.boot(owner)


def mistype(node):
    node.sh(f"sed -i 's/8123;/9000/' {COMMON}; sync")
    await_status(node, f"keeps its last good settings: {COMMON}:2")


def take_over_with_a_typo(site, owner):
    announce("The standby's shared settings have a typo, and the owner is lost")
    standby = site.pair.other(owner)
    for node in site.pair.both:
        node.sh(f"echo '{SETTING}' >>{COMMON}; sync; drbdadm adjust all")
    wait_for("the copy", lambda: "8123" in standby.sh("cat /etc/drbd.d/*.last-good"), 60, 1)
    mistype(standby)
    with site.pair.expecting("takeover"):
        owner.power_cut(at_once=True)
        await_service(site, 60)
    site.pair.boot(owner)


def lose_network_with_a_typo(site, owner):
    announce("The owner has that typo, and all its cables are out for 15 s")
    with site.pair.expecting(*LOSS_OF_THE_OWNER):
        with FAULTS["cable"].strike(site, owner):
            time.sleep(15)
            await_service(site, 60)
        await_redundancy(site)


def boot_with_a_typo(site, owner):
    announce("The node with the typo boots, and takes the group")
    standby = site.pair.other(owner)
    standby.power_off()
    site.pair.boot(standby)
    await_redundancy(site)
    assert "8123" in standby.sh("drbdsetup show"), "the last good settings do not apply"
    owner.clusterctl(f"--timeout 3min move {GROUP}")
    standby.sh(f"sed -i 's/9000/8123;/' {COMMON}")
    wait_for("the end of the warning", lambda: "last good" not in output_of(standby, "clusterctl status"), 60, 2)


def test_only_its_disk(pair):
    site = WithDirectCable(pair)
    for step in (boot_alone, lose_link_under_large_write, take_over_without_the_handler, take_over_with_a_typo,
                 lose_network_with_a_typo, boot_with_a_typo):
        step(site, await_redundancy(site, 300))
        await_service(site, 60)
        expect_every_write(site)
    for node in pair.both:
        assert "--discard-my-data" not in node.whole_log(), f"{node.name} has advised a discard"
