"""The one list of faults. Each is a context manager of a site and one machine, which is None for a quorum disk."""
import contextlib
import dataclasses
import functools
import pathlib
import time
from collections.abc import Callable

import tools
from harness.network import THIRD, ip, switch_drops
from harness.output import say
from harness.protect_steps import findings
from scenarios.matrix.clients import PORT
from scenarios.matrix.sites import GROUP, MIRROR_FILE, SITES, VOLUME
from tools import LabError, wait_for

EITHER, NODES, ALL = ("owner", "standby"), ("owner", "standby", "both"), ("owner", "standby", "both", "vote")


@contextlib.contextmanager
def power_cut(_site, machine):
    machine.power_cut(at_once=True)
    yield


@contextlib.contextmanager
def reboot(_site, machine):
    machine.power_off()
    yield


@contextlib.contextmanager
def freeze(site, machine):
    freezer = pathlib.Path(machine.payload(), "cgroup.freeze")
    freezer.write_text("1")
    yield
    if "address-gate" in machine.usual_warnings:  # Without the gate, its kernel answers for the address until it has woken up.
        site.unguarded.append((time.time(), time.time() + 2))
    freezer.write_text("0")


@contextlib.contextmanager
def cable(site, machine, which=slice(None)):
    """User-Mode Linux notices a missing carrier only on the direct cable."""
    def plug(is_in):
        ip(*(f"link set {port} {'up' if is_in else 'down'}" for port in machine.ports()[which]))
        if hasattr(getattr(machine, "emulator", None), "tell"):
            machine.emulator.tell(f"set_link virtio-net-pci.0 {'on' if is_in else 'off'}")
    is_direct = site.direct_cable and machine.switches[which][-1] == "direct"
    with site.direct_cable.without_carrier() if is_direct else contextlib.nullcontext():
        plug(False)
        yield
        plug(True)


@contextlib.contextmanager
def drop(_site, machine, sent=("",), received=("",)):
    with switch_drops(*(f'iifname "{machine.name}*" {match}' for match in sent), hook="prerouting"), \
         switch_drops(*(f'oifname "{machine.name}*" {match}' for match in received), hook="postrouting"):
        yield


def direct_link(_site, machine):
    """It keeps its carrier."""
    return switch_drops(f"iifname {machine.ports()[1]}", f"oifname {machine.ports()[1]}")


def between_nodes(site, machine, match=""):
    return switch_drops(f'iifname "{machine.name}*" oifname "{site.pair.other(machine).name}*" {match}')


def cut_off(site, machine):
    """It reaches everything but its peer and the witness."""
    others = f"{{ {site.pair.other(machine).port}, {site.vote.port} }}"
    return switch_drops(f"iifname {machine.port} oifname {others}", f"iifname {others} oifname {machine.port}")


def large_packets(site, machine):
    match = "meta length > 1000"
    return switch_drops(f"ip daddr {THIRD} {match}") if machine is site.vote else between_nodes(site, machine, match)


def closed(protocol, port):
    return functools.partial(drop, sent=(), received=[f"{protocol} {end} {port}" for end in ("dport", "sport")])


@contextlib.contextmanager
def disk(site, machine, mode):
    site.set_disk(machine, mode)
    yield
    site.set_disk(machine, "ok")
    if mode == "eio":
        site.repair_disk(machine)


@contextlib.contextmanager
def full_disk(site, machine):
    machine.sh(f"file={site.ballast()}; touch $file; for size in 1G 64M 1M 4K; do "
               "while fallocate -o $(stat -c %s $file) -l $size $file; do :; done; done")
    yield
    machine.sh(f"rm -f {site.ballast()}")


@contextlib.contextmanager
def daemon(site, machine, order):
    machine.systemctl(*order.split(), "clusterd-witness" if machine is site.vote else "clusterd", timeout=200)
    yield


@contextlib.contextmanager
def reload_behind_firewall(site, machine):
    with closed("tcp", 7780)(site, machine), daemon(site, machine, "reload"):
        yield


@contextlib.contextmanager
def reload_with_open_key(_site, machine):
    machine.sh("chmod 644 /etc/clusterd/key; systemctl reload clusterd || true")
    yield
    machine.sh("chmod 600 /etc/clusterd/key")


@contextlib.contextmanager
def reboot_beside_renamed_peer(site, machine):
    peer = site.pair.other(machine)
    peer.sh(f"hostname {peer.name}.example.com")
    machine.power_off()
    yield
    peer.sh(f"hostname {peer.name}")


@contextlib.contextmanager
def drbd_disconnected(_site, machine):
    """The move must be refused, unless the mirror has been connected again by then."""
    machine.sh(f"drbdadm disconnect all; clusterctl move {GROUP} || test $? = 5")
    yield


@contextlib.contextmanager
def in_resync(site, machine, fault):
    """The target is the standby. Its copy is slowed down, so that the fault comes in time."""
    machine.sh("drbdsetup disk-options 0 --c-max-rate=1M")
    site.pair.other(machine).sh(f"drbdadm disconnect --force all; dd if=/dev/zero of={VOLUME}/behind bs=1M count=24 oflag=direct")
    wait_for("the resynchronisation", lambda: "SyncTarget" in machine.sh("cat /proc/drbd"), 60, 0.3)
    with fault(site, machine):
        yield
    for node in site.pair.both:  # DRBD has sent the rate to the peer.
        wait_for(node.name, lambda node=node: node.sh("drbdsetup disk-options 0 --c-max-rate=100M; echo done"), 60, 1)


@contextlib.contextmanager
def in_growth(site, machine, fault):
    """It strikes when the target's half has been enlarged, which is just before DRBD moves its metadata."""
    size = int(machine.sh(f"stat -c %s {MIRROR_FILE}"))
    machine.sh(f"systemd-run --collect clusterctl grow notes-volume-disk --size {(size >> 20) + 64}M --yes; "
               f"timeout 60 sh -c 'while test $(stat -c %s {MIRROR_FILE}) = {size}; do sleep 0.05; done'")
    with fault(site, machine):
        yield


@contextlib.contextmanager
def flapping_switch(site, machine):
    for permits_off, seconds_on in ((1.5, 0.5), (0.8, 2), (1, 4), (0.5, 1)):
        with one_cable(site, machine):
            time.sleep(permits_off * site.permit_s)
        time.sleep(seconds_on)
    yield


@contextlib.contextmanager
def reboot_while_frozen(site, machine):
    """The mirror is idle, because DRBD's handler outlasts the daemon only then."""
    with closed("tcp", PORT)(site, machine), contextlib.ExitStack() as isolation:
        machine.sh("sleep 2; sync")
        isolation.enter_context(cut_off(site, machine))
        wait_for("the freeze", lambda: findings(machine, "groups-frozen"), 60, 0.5)
        time.sleep(3 * site.permit_s)  # DRBD calls its handler when it has lost the peer.
        began = time.time()
        machine.power_off()
        say(f"The shutdown has taken {time.time() - began:.0f} s.")
        if time.time() - began > 45 * tools.slowness:
            raise LabError(f"the shutdown has taken {time.time() - began:.0f} s")
    yield


@contextlib.contextmanager
def vote_away_while_off(site, standby):
    standby.power_off()
    wait_for("the owner to have the only vote", lambda: findings(site.pair.other(standby), "only-vote"), 60, 0.5)
    began = time.time()
    with drop(site, site.vote):
        time.sleep(60)
        if (pause := max(max(client.pauses(began, time.time())) for client in site.clients)) > tools.slowness:
            raise LabError(f"a client has waited {pause:.1f} s while the witness was away")
        yield


@dataclasses.dataclass(frozen=True)
class Fault:
    strike: Callable
    targets: tuple = ALL
    # What is unusable meanwhile: the target's "machine", the "link" between the nodes, the standby's "copy", the target's way to
    # the "vote", or nothing.
    takes: str = "machine"
    permits: float = 3  # It lasts at least so many permits. A short one ends then, and any other waits for the clients.
    seconds: float = 0  # The same, if it is longer.
    recovery_s: float = 45  # How much longer the clients may wait for their service.
    pairs: tuple = tuple(SITES)
    is_harmless: bool = False  # One machine would survive it, so the processes must stay the same.
    is_short = property(lambda self: self.permits < 1)


def variant(function, **arguments):
    return functools.partial(function, **arguments)


SHORT, CABLED = 1 / 3, ("recommended",)
MIRRORED = (*CABLED, "one-link")
WITH_WITNESS = (*MIRRORED, "containers", "workers")
one_cable, direct_cable = variant(cable, which=slice(1)), variant(cable, which=slice(1, 2))
# A link that half works is struck for longer than a copy's max-loss.
FAULTS = {
    "power-cut": Fault(power_cut, permits=2),
    "reboot": Fault(reboot, permits=1),
    "reboot-frozen": Fault(reboot_while_frozen, ("owner",), permits=1, pairs=("one-link", "containers")),
    "short-freeze": Fault(freeze, permits=SHORT),
    "freeze": Fault(freeze),
    "short-cable": Fault(cable, permits=SHORT),
    "cable": Fault(cable, permits=1, seconds=10),
    "one-cable": Fault(one_cable, EITHER, pairs=(*CABLED, "classic")),
    "switch-reboot": Fault(one_cable, ("both",), seconds=20, pairs=WITH_WITNESS, is_harmless=True),
    "flapping-switch": Fault(flapping_switch, ("both",), permits=1, pairs=WITH_WITNESS, is_harmless=True),
    "stall": Fault(freeze, ("both",), seconds=20, pairs=WITH_WITNESS, is_harmless=True),
    "vote-away-while-off": Fault(vote_away_while_off, ("standby",), permits=1, pairs=WITH_WITNESS, is_harmless=True),
    "direct-cable": Fault(direct_cable, ("standby",), "copy", seconds=30, pairs=CABLED),
    "direct-link": Fault(direct_link, ("standby",), "copy", pairs=CABLED),
    "one-cable-in-resync": Fault(variant(in_resync, fault=one_cable), ("standby",), permits=2, pairs=CABLED),
    "direct-cable-in-resync": Fault(variant(in_resync, fault=direct_cable), ("standby",), "copy", permits=2, pairs=CABLED),
    "cable-in-growth": Fault(variant(in_growth, fault=cable), EITHER, permits=2, pairs=MIRRORED),
    "one-cable-in-growth": Fault(variant(in_growth, fault=one_cable), EITHER, permits=2, pairs=CABLED),
    "direct-cable-in-growth": Fault(variant(in_growth, fault=direct_cable), ("standby",), "copy", permits=2, pairs=CABLED),
    "short-drop": Fault(drop, permits=SHORT),
    "drop": Fault(drop),
    "cut-off": Fault(cut_off, ("owner",), pairs=("containers", "workers")),
    "deaf": Fault(variant(drop, sent=()), (*EITHER, "vote")),
    "mute": Fault(variant(drop, received=()), (*EITHER, "vote")),
    "link": Fault(between_nodes, NODES, "link"),
    "heartbeat-port": Fault(closed("udp", 7780), EITHER, "link"),
    "sync-port": Fault(closed("tcp", 7780), EITHER, "link", seconds=40),
    "sync-port-reload": Fault(reload_behind_firewall, EITHER, "link", seconds=40),
    "witness-port": Fault(closed("tcp", 7781), (*EITHER, "vote"), "vote", pairs=WITH_WITNESS),
    "mirror-port": Fault(closed("tcp", 7789), EITHER, "copy", pairs=MIRRORED),
    "database-port": Fault(closed("tcp", 5432), EITHER, "copy", pairs=("containers", "workers")),
    "large-packets": Fault(large_packets, ALL, "link", seconds=40),
    "slow-disk": Fault(variant(disk, mode="slow 1000"), seconds=45, recovery_s=120),
    "hung-disk": Fault(variant(disk, mode="hang"), seconds=40, recovery_s=120),
    "failing-disk": Fault(variant(disk, mode="eio"), recovery_s=120),
    "full-disk": Fault(full_disk, recovery_s=120),
    "killed": Fault(variant(daemon, order="kill --signal KILL --kill-who main"), takes="copy", permits=2),
    "restarted": Fault(variant(daemon, order="restart"), takes="copy", permits=1),
    "reloaded": Fault(variant(daemon, order="reload"), NODES, "", permits=2),
    "open-key-reload": Fault(reload_with_open_key, ("owner",), "", permits=2),
    "renamed-peer": Fault(reboot_beside_renamed_peer, ("standby",), permits=1, pairs=MIRRORED),
    "drbd-disconnect": Fault(drbd_disconnected, ("owner",), "copy", permits=1, pairs=MIRRORED),
}
