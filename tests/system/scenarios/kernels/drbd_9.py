"""A mirror on DRBD 9, and its way there from DRBD 8.4 and back. A client writes all the time, and may lose nothing."""
import contextlib
import itertools
import os
import re
import threading
import time

import pytest

from harness.given_drbd import COMPATIBLE, PLAIN, STOCK, VARIABLE, install_module, offer_modules
from harness.network import SERVICE, link_cut
from harness.output import announce, say
from harness.protect_steps import CLIENT_ERRORS, audit, await_finding, install, settle
from scenarios.kernels.mirror_alone import LOSS_OF_THE_OWNER
from scenarios.kernels.steps import await_owner, deny_handler, output_of, succeeds
from scenarios.matrix.faults import freeze
from scenarios.protect.own_unit import OwnUnit
from tools import wait_for

pytestmark = [pytest.mark.load(1.5),
              pytest.mark.skipif(not os.environ.get(VARIABLE), reason=f"{VARIABLE} names no directory with DRBD 9"),
              pytest.mark.pair(machines="qemu", release="bare", stage="off", storage="mirror", installed=OwnUnit.packages)]
MIRROR = "shop-volume"
LINBITS_UNITS = ("drbd-graceful-disconnect.service", "drbd-graceful-down.service")
WARNING = "the next boot loads DRBD"
MAGIC = {"8374026b": "v08", "8374026c": "v08", "8374026d": "v09"}


class Site:
    def __init__(self, pair, module):
        self.pair, self.app = pair, OwnUnit(pair, SERVICE)
        for node in pair.both:
            offer_modules(node)
            install_module(node, module)
            node.systemctl("add-wants", "multi-user.target", *LINBITS_UNITS)  # udev would start them.
        pair.install_and_boot()
        install(self.app)
        pair.alpha.sh("systemctl disable --now report.timer; rm /etc/systemd/system/report.*; systemctl daemon-reload")
        screen = " ".join(pair.setup("--protect", "shop").split())
        self.app.address, self.app.group = SERVICE, re.search(r"The group (\S+) is protected", screen)[1]
        self.await_recovery()

    @contextlib.contextmanager
    def writing(self):
        ended = threading.Event()

        def write():
            for number in itertools.takewhile(lambda _: not ended.wait(2), itertools.count()):
                with contextlib.suppress(*CLIENT_ERRORS):
                    self.app.write(word := f"word-{number}-end")
                    self.app.words.append(word)
        client = threading.Thread(target=write)
        client.start()
        try:
            yield
        finally:
            ended.set()
            client.join()

    def await_writes(self):
        before = len(self.app.words)
        wait_for("two writes", lambda: len(self.app.words) >= before + 2, 120, 0.2)

    def await_recovery(self):
        """Returns the owner and the standby."""
        def is_mirrored(node):
            return len(re.findall(r"disk:UpToDate", node.sh(f"drbdsetup events2 --now {MIRROR}"))) == 2
        wait_for("the mirror", lambda: all(map(is_mirrored, self.pair.both)), 120, 2)
        wait_for("the end of the mark", lambda: not any("old_copies" in node.status() for node in self.pair.both), 60, 2)
        self.owner = self.pair.await_online(self.app.group)
        self.standby = self.pair.other(self.owner)

    def play(self, *steps):
        """Each step is a title and a function. The mirror must then heal without a command."""
        with self.writing():
            for title, step in steps:
                announce(title)
                self.await_writes()
                step(self)
                self.await_recovery()
                self.await_writes()
                acknowledged, stored = list(self.app.words), self.app.read()
                assert [word for word in acknowledged if word not in stored] == []
        audit(self.app)
        say(f"All {len(self.app.words)} acknowledged writes are there.")
        assert "are equal" in self.owner.clusterctl(f"copy verify {MIRROR}")

    def shut_down(self, node):
        """DRBD's own units may act only when the group has left."""
        node.power_off()
        stops = re.findall(r"systemd: (Stopped clusterd|Stopping drbd-graceful-\w+)\.service", node.whole_log())
        assert stops[-3:] == ["Stopped clusterd", "Stopping drbd-graceful-disconnect", "Stopping drbd-graceful-down"]

    def reboot(self, node):
        self.shut_down(node)
        await_owner(self.pair.other(node), self.app.group)
        self.await_writes()
        node.boot()


def version_and_format(node):
    magic = node.sh(f"dd if=/dev/clusterd/{MIRROR} bs=4096 iflag=direct status=none "
                    f"skip=$(($(blockdev --getsize64 /dev/clusterd/{MIRROR}) / 4096 - 1)) | od -An -tx1 -j60 -N4")
    return node.sh("cat /sys/module/drbd/version")[0], MAGIC["".join(magic.split())]


def cut_owners_power(site):
    site.owner.power_cut()
    began = time.monotonic()
    site.await_writes()
    say(f"Writes continued after {time.monotonic() - began:.1f} s.")
    site.owner.boot()


def take_over_without_the_handler(site):
    deny_handler(site.standby)
    cut_owners_power(site)
    assert "Forced" in site.standby.sh("dmesg")


def cut_standbys_power(site):
    site.standby.power_cut()
    site.await_writes()
    site.standby.boot()


def pull_cable(site):
    with site.pair.expecting("takeover", "permit-ended"), link_cut(*site.pair.both):
        wait_for("DRBD to notice", lambda: "Connected" not in site.owner.sh(f"drbdsetup events2 --now {MIRROR}"), 60, 1)
        site.await_writes()


def lose_owner(site, meanwhile):
    """The former owner awakes with suspended writes, and its own half is mounted until it is demoted. It must then give that up."""
    owner = site.owner
    with site.pair.expecting(*LOSS_OF_THE_OWNER, "crash"), meanwhile:
        with freeze(site, owner):
            await_owner(site.standby, site.app.group)
            site.await_writes()
        wait_for("the demotion", lambda: f"{MIRROR} role:Secondary" in owner.sh(f"drbdsetup events2 --now {MIRROR}"), 60, 2)
        owner.collect_events()
    for (_, _, message), kind in site.pair.incidents.seen.items():
        assert "both nodes have the address" not in message
        assert kind != "crash" or "status=6/ABRT" in message  # The freeze outlasts the permit, and so systemd's watchdog.


def awake_alone(site):
    lose_owner(site, link_cut(*site.pair.both))


def awake_beside_new_owner(site):
    """DRBD 9 then fails the suspended writes by itself."""
    lose_owner(site, contextlib.nullcontext())


def disconnect_by_hand(site):
    """The keeper suspends the writes until the mark is committed. DRBD 9.3 would first flush and freeze the filesystem."""
    site.standby.sh(f"drbdadm disconnect {MIRROR}")
    wait_for("the suspension", lambda: "suspend-io" in site.owner.sh("dmesg | grep susp-io"), 30, 1)


def grow(site):
    def filesystem_mib():
        return int(site.owner.sh(f"df --output=size -BM /var/lib/clusterd-data/volumes/{MIRROR} | tail -n 1").strip(" M\n"))
    before, size = filesystem_mib(), (int(site.owner.sh("blockdev --getsize64 /dev/drbd0")) >> 20) + 128
    site.standby.clusterctl(f"grow {MIRROR}-data --size {size}M")
    assert filesystem_mib() > before + 100


def reboot_owner(site):
    site.reboot(site.owner)


def boot_alone(site):
    """The driver lowers the timeout of DRBD's ping for this promotion, and must restore it."""
    settings = site.owner.sh(f"drbdsetup show {MIRROR} | grep ping-timeout")
    with site.pair.expecting("takeover"):
        for node in site.pair.both:
            node.power_cut()
        site.owner.boot()
        site.await_writes()
        log = site.owner.sh("dmesg")
        assert "-> Consistent" in log
        assert site.owner.sh(f"drbdsetup show {MIRROR} | grep ping-timeout") == settings
        site.standby.boot()


def test_faults(pair):
    site = Site(pair, PLAIN)
    assert [version_and_format(node) for node in pair.both] == [("9", "v09")] * 2
    site.play(("The mirror grows", grow), ("The cable is pulled", pull_cable), ("The owner loses its power", cut_owners_power),
              ("The standby is disconnected", disconnect_by_hand), ("The standby loses its power", cut_standbys_power),
              ("The owner reboots", reboot_owner), ("The other node reboots", reboot_owner), ("The owner boots alone", boot_alone),
              ("The owner freezes, and awakes without its cable", awake_alone),
              ("The owner freezes, and awakes beside the new one", awake_beside_new_owner),
              ("The handler is denied the socket, and the owner loses its power", take_over_without_the_handler))


def change_without_step(module, version):
    def change(site):
        node = site.owner
        install_module(node, module)
        settle(site.standby)
        assert WARNING not in output_of(node, "clusterctl status --verbose")
        site.reboot(node)
        site.await_recovery()
        assert version_and_format(node) == (version, "v08")
        assert "Nothing to do" in node.clusterctl(f"mirror convert {MIRROR}")
    return change


def install_with_warning(node, module):
    install_module(node, module)
    assert f"clusterctl mirror convert {MIRROR}" in await_finding(node, WARNING)["next"]


def convert(node):
    finding = await_finding(node, "cannot read")
    assert not succeeds(node, f"drbdsetup events2 --now {MIRROR} | grep disk:")
    node.sh(re.search(r"clusterctl mirror convert [\w-]+", finding["next"])[0])


def convert_both(site):
    """Both nodes were off, and the owner's half is ahead."""
    for node in site.pair.both:
        install_with_warning(node, PLAIN)
    site.shut_down(site.standby)
    site.await_writes()
    site.shut_down(site.owner)
    with site.pair.expecting("takeover"):
        site.pair.boot()
        for node in site.pair.both:
            convert(node)
        site.await_recovery()
    assert [version_and_format(node) for node in site.pair.both] == [("9", "v09")] * 2


def convert_back(site):
    node = site.owner
    install_with_warning(node, STOCK)
    site.reboot(node)
    convert(node)
    site.await_recovery()
    assert version_and_format(node) == ("8", "v08")
    site.owner.clusterctl("move", site.app.group, node.name)


def test_change_of_version(pair):
    site = Site(pair, STOCK)
    site.play(("The owner boots a DRBD 9 that reads the old metadata", change_without_step(COMPATIBLE, "9")),
              ("So does the other node", change_without_step(COMPATIBLE, "9")), ("The mirror grows", grow),
              ("The owner loses its power", cut_owners_power),
              ("The owner boots DRBD 8.4 again", change_without_step(STOCK, "8")),
              ("Both nodes boot a DRBD 9 that needs its own metadata", convert_both),
              ("The owner boots DRBD 8.4 again, which needs the old metadata", convert_back))
