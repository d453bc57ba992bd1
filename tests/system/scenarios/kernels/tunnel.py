"""A mirror in the tunnel, with the WireGuard of Debian's kernel."""
import re
import shutil

import pytest

from harness.direct_cable import DirectCable, direct_address
from harness.network import switch_drops
from harness.output import announce
from harness.packages import package_of
from harness.votes import QUORUM
from scenarios.kernels.steps import SPARE, app, await_mirror, await_owner, move, start
from tools import wait_for
from wire_tap import WireTap

pytestmark = [pytest.mark.load(1.5), pytest.mark.pair(machines="qemu", release="bare", stage="off")]
CONFIGURATION = """<cluster name="site">
  <node name="alpha"><link address="192.168.50.1"/><link address="10.0.0.11"/></node>
  <node name="beta"><link address="192.168.50.2"/><link address="10.0.0.12"/></node>
  <quorum disk="{quorum}"/>
  <timing heartbeat="500ms" suspect="3s" permit="15s" kill="2s"/>
  {group}
</cluster>
"""
DRBD, SECRET, CABLE, LAN = 7789, "a-planted-secret", "192.168.50", "10.0.0"
WRITER = f"""while echo {SECRET} | dd of=/srv/data/lines oflag=append,dsync conv=notrunc status=none
do printf . >>/host/acknowledged; sleep 1; done"""


def write(node, name):
    node.sh(f"yes {SECRET} | head -c 200000 | dd of=/srv/data/{name} conv=fsync", timeout=120)


def await_path(pair, tap, owner, network):
    """A write waits for the standby, so the mirror works over that network."""
    def is_carried():
        tap.forget()
        write(owner, network)
        return tap.tunnelled[network] > 200000
    wait_for(f"the mirror to use {network}", is_carried, 120, 1)
    await_mirror(pair)


def test_mirror(pair):
    alpha, beta = pair.both
    cable = DirectCable(pair)
    for node in pair.both:
        node.add_own_disk(SPARE, "32M")
        node.at_boot += "\necho 2 >/proc/sys/net/ipv4/conf/all/rp_filter"
    pair.install_and_boot()
    pair.start(CONFIGURATION.format(quorum=QUORUM, group=app()), "site")
    pair.await_online("app", on=alpha, limit=300)
    with WireTap([address for node in pair.both for address in (node.address, direct_address(node))]) as tap:
        alpha.clusterctl(f"add mirror {SPARE} --mount /srv/data --group app --yes")
        await_mirror(pair)
        assert not tap.clear[DRBD], "the first copy was sent in clear text"
        await_path(pair, tap, alpha, CABLE)

        announce("A new kernel without the module")
        alpha.sh("touch /boot/vmlinuz-9.9.9")
        wait_for("the warning", lambda: "lacks the module wireguard" in str(alpha.status()), 180, 3)
        alpha.sh("rm /boot/vmlinuz-9.9.9")

        announce("The cable is pulled, and loses its addresses")
        with cable.without_carrier(), switch_drops(f"iifname {alpha.ports()[1]}", f"oifname {alpha.ports()[1]}"):
            await_path(pair, tap, alpha, LAN)
        await_path(pair, tap, alpha, CABLE)
        announce("The other link fails")
        with switch_drops(f"iifname {alpha.port} oifname {beta.port}", f"iifname {beta.port} oifname {alpha.port}"):
            wait_for("the link to be down", lambda: "link-down" in str(alpha.status()["diagnosis"]), 60, 1)
            await_path(pair, tap, alpha, CABLE)
        assert "NetworkFailure" not in alpha.sh("dmesg"), "the loss of a link has disconnected the mirror"

        announce("A power cut, after which the owner returns without its cable")
        write(alpha, "last")
        alpha.power_cut()
        await_owner(beta)
        assert beta.sh("stat -c %s /srv/data/last").strip() == "200000"
        write(beta, "alone")
        tap.forget()
        with cable.without_carrier(), switch_drops(f"iifname {beta.ports()[1]}", f"oifname {beta.ports()[1]}"):
            pair.boot(alpha)
            await_mirror(pair)
        assert DRBD not in tap.clear and tap.tunnelled[LAN] > 200000
        await_path(pair, tap, beta, CABLE)

        announce("The cable is declared private")
        beta.write("/root/private.xml", re.sub(r'(address="192[\d.]+")', r'\1 private="yes"', beta.sh("clusterctl show config")))
        beta.clusterctl("apply /root/private.xml --yes")
        wait_for("clear text", lambda: write(beta, "clear") or SECRET.encode() in tap.clear[DRBD], 60, 1)


def test_upgrade(older, pair):
    """The last release's mirror changes to the tunnel under a writer, and DRBD does not notice."""
    alpha, beta = pair.both
    for node in pair.both:
        node.add_own_disk(SPARE, "32M")
        shutil.copy(package_of(older), node.root + "/root/clusterd.deb")
    start(pair, app(), attributes='defaults="0.7"')
    alpha.clusterctl(f"add mirror {SPARE} --mount /srv/data --group app --yes")
    await_mirror(pair)
    (alpha.shared / "writer").write_text(WRITER)
    with WireTap([node.address for node in pair.both]) as tap:
        alpha.sh("dmesg --clear; systemd-run --unit writer bash /host/writer")
        wait_for("clear text", lambda: SECRET.encode() in tap.clear[DRBD], 60, 1)
        for node in (beta, alpha):
            announce(f"The upgrade of {node.name}")
            shutil.copy(pair.package, node.shared / "clusterd.deb")
            node.sh("dpkg --install /host/clusterd.deb; sync", timeout=300)
        for node in pair.both:
            wait_for("the change", lambda node=node: "uses the encrypted tunnel" in node.sh("clusterctl events"), 180, 5)
        await_path(pair, tap, alpha, LAN)
        assert DRBD not in tap.clear
    alpha.sh("systemctl is-active writer; systemctl stop writer")
    assert "conn(" not in alpha.sh("dmesg"), "the mirror has reconnected"
    move(beta)
    assert int(beta.sh("wc -l </srv/data/lines")) >= len((alpha.shared / "acknowledged").read_text()) > 0
