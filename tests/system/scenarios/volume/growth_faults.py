"""A link or a node fails at each moment of a growth, while writes are in flight. The checker of tests/stores judges each start."""
import contextlib
import time

from harness.network import switch_drops
from harness.output import announce, say
from harness.protect_steps import findings
from scenarios.kernels.mirror_life import size_of
from scenarios.kernels.steps import app, await_mirror, await_status, succeeds, with_kernels
from scenarios.kernels.stores_group import DATA, VOLUME, WRITER, add_data, await_writes, checker, install_writer
from scenarios.volume.growth import await_size
from tools import wait_for

pytestmark = with_kernels("python3", "slapd", "lmdb-utils", storage="mirror", vote="witness")
SETTINGS, PORT = "/etc/drbd.d/global_common.conf", 7789
DRBDS_TIMEOUT_S = 42  # For a write that the standby does not confirm.
# The program waits at the moment that /host/gate names.
GATE = """#!/bin/sh
halt() {{ test -d /host/gate/$1 && mkdir /host/gate/$1/reached && while test -d /host/gate/$1; do sleep 0.1; done; }}
case $1 in {argument}) ;; *) exec {original} "$@"; esac
halt before-{name}
{original} "$@" || exit
halt after-{name}
exit 0
"""
GATES = {"resize": ("/lib/drbd/drbdsetup-84", "resize"), "resize2fs": ("/usr/sbin/resize2fs", "/dev/drbd*")}


def install_gates(node):
    node.sh("mkdir /usr/lib/gated")
    for name, (program, argument) in GATES.items():
        original = "/usr/lib/gated/" + program.rsplit("/", 1)[1]
        node.sh(f"mv {program} {original}; touch {program}")
        node.write(program, GATE.format(name=name, argument=argument, original=original))
        node.sh(f"chmod 755 {program}")


class Growths:
    def __init__(self, pair):
        self.pair, self.mib, self.cables = pair, 64, contextlib.ExitStack()
        self.owner, self.standby = pair.both

    def begin(self, moment):
        self.mib += 32
        self.await_moment(moment, f"clusterctl grow stores --size {self.mib}M --yes &>/host/screen & echo $! >/run/grow.pid")

    def await_moment(self, moment, cause):
        gates = [node.shared / "gate" / moment for node in self.pair.both]
        for gate in gates:
            gate.mkdir(parents=True)
        self.owner.sh(cause)
        wait_for(moment, lambda: any((gate / "reached").exists() for gate in gates), 120, 0.1)

    def go_on(self):
        for node in self.pair.both:
            for gate in (*node.shared.glob("gate/*/reached"), *node.shared.glob("gate/*")):
                gate.rmdir()

    def drop(self, *matches):
        self.cables.enter_context(switch_drops(*matches))

    def hold_writes(self):
        """The owner's writes no longer arrive, but DRBD's pings and the standby's news do."""
        self.drop(f"iifname {self.owner.port} meta length > 1000 tcp sport {PORT}",
                  f"iifname {self.owner.port} meta length > 1000 tcp dport {PORT}")
        wait_for("a write in flight", lambda: " pe:0 " not in self.owner.sh("cat /proc/drbd"), 30, 0.1)

    def let_kernel_wait(self):
        """The owner's kernel learns the new size, and waits for writes that the standby will never confirm."""
        self.hold_writes()
        self.go_on()
        state = "timeout 20 drbdsetup events2 --now --statistics"
        wait_for("the kernel to wait", lambda: "blocked:upper" in self.owner.sh(state, timeout=30), 30, 0.1)

    def pull_owners_cable(self):
        self.drop(f"iifname {self.owner.port}", f"oifname {self.owner.port}")
        self.go_on()
        await_writes(self.pair, self.standby)
        wait_for("the release of the former owner", lambda: "ro:Secondary" in self.owner.sh("cat /proc/drbd"), 90, 1)

    def cut_owners_power(self):
        self.owner.power_cut(at_once=True)
        self.go_on()
        await_writes(self.pair, self.standby)

    def cut_standbys_power(self):
        self.standby.power_cut(at_once=True)
        self.go_on()
        self.give_up_standby()

    def give_up_standby(self):
        """Returns the seconds until the owner writes again."""
        began = time.time()
        wait_for("the mark", lambda: "old_copies" in self.owner.status(), 120, 0.5)
        self.cables.close()
        await_writes(self.pair, self.owner)
        say(f"{self.owner.name} writes again after {time.time() - began:.0f} s.")
        return time.time() - began

    def finish(self):
        """The pair heals, and the repeated command finishes the growth."""
        self.cables.close()
        if off := [node for node in self.pair.both if not node.on()]:
            self.pair.boot(*off)
        await_mirror(self.pair)
        wait_for("the command's end", lambda: not succeeds(self.owner, "grep -a grow /proc/$(cat /run/grow.pid)/cmdline"), 60, 1)
        say(self.owner.sh("cat /host/screen || true; : >/host/screen"))
        self.owner = await_writes(self.pair)
        self.standby = self.pair.other(self.owner)
        self.owner.clusterctl(f"grow stores --size {self.mib}M")
        assert int(self.owner.sh("dumpe2fs -h /dev/drbd0 2>&1 | sed -n 's/Block count://p'")) > (self.mib - 8) * 256


def start_growths(pair):
    for node in pair.both:
        install_writer(node)
        install_gates(node)
    pair.alpha.sh(f"mkdir -p {DATA}/mail")
    pair.install_and_boot()
    pair.setup()
    pair.alpha.sh(f"clusterctl show config | sed '$d' >cluster.xml; echo '{app(WRITER)}</cluster>' >>cluster.xml")
    pair.alpha.clusterctl("apply /root/cluster.xml --yes")
    await_writes(pair, pair.alpha)
    add_data(pair)
    await_mirror(pair)
    return Growths(pair)


def overrun(test):
    announce("Status reports a volume that has filled faster than it could grow")
    owner = test.owner
    owner.sh("""clusterctl show config | sed 's/grow="no"/grow="yes"/; /<mirror/ { /grow=/! s/<mirror/& grow="yes"/ }' |
                clusterctl apply - --yes""")
    size = size_of(owner, VOLUME)
    owner.sh(f"fallocate -l {size * 3 // 5}M {VOLUME}/restored")
    await_size(owner, size * 3 // 2, VOLUME)
    assert not findings(owner, "storage-filling"), "it has grown in time"
    with test.pair.expecting("restarted"):
        test.await_moment("before-resize2fs", f"fallocate -l {size * 6 // 5}M {VOLUME}/restored")
        assert not succeeds(owner, f"fallocate -l {size * 3}M {VOLUME}/restored")
        wait_for("the warning", lambda: findings(owner, "storage-filling"), 60, 1)
        owner.sh(f"rm {VOLUME}/restored")
        test.go_on()
        await_status(owner, "filled faster than it could grow")
        await_writes(test.pair)


def strike(test, moment, fault, *, kernel_waits=False):
    announce(f"{fault.__name__} {moment}" + ", while the owner's kernel waits for its writes" * kernel_waits)
    with test.pair.expecting(*("takeover", "permit-ended") * (fault == test.pull_owners_cable)):
        test.begin(moment)
        if kernel_waits:
            test.let_kernel_wait()
        fault()
        test.finish()


def hang_without_growth(test):
    announce("Without a growth, the owner does not wait for DRBD's own timeout")
    test.hold_writes()
    assert test.give_up_standby() < DRBDS_TIMEOUT_S
    test.finish()


def grow_despite_error(test):
    announce("A mirror grows while DRBD's shared settings have an error")
    for node in test.pair.both:
        node.sh(f"cp {SETTINGS} settings; echo 'common {{ disk {{ c-max-rate 4M }} }}' >>{SETTINGS}; ! drbdadm dump")
    test.mib += 32
    test.finish()
    for node in test.pair.both:
        node.sh(f"cp settings {SETTINGS}")


def test_faults(pair):
    test = start_growths(pair)
    strike(test, "before-resize", test.pull_owners_cable, kernel_waits=True)
    strike(test, "before-resize", test.pull_owners_cable)
    strike(test, "before-resize", test.give_up_standby, kernel_waits=True)
    strike(test, "before-resize", test.cut_standbys_power, kernel_waits=True)
    strike(test, "before-resize", test.cut_owners_power)
    strike(test, "after-resize", test.cut_standbys_power)
    strike(test, "before-resize2fs", test.pull_owners_cable)
    hang_without_growth(test)
    grow_despite_error(test)
    test.owner.clusterctl("copy verify stores")
    overrun(test)
    say(f"All {checker(pair).acknowledged()} acknowledged writes are kept.")
