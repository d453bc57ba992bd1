"""One fault in one world: begun at a moment of no plan, ended again, and what a client and both kernels saw of it. Used by failover."""
import random
import signal
import threading
import time

import config
import machine
from address_watch import AddressWatch, both_ms, spans
from tools import LabError, boot_ms, end_process, signal_process, wait_for

LASTS_S = 0.5        # a fault that both nodes survive goes on for so long after the other node has taken over
SETTLED_S = 0.3
STALE_S = 5.0          # the pair is complete for so long, and the client still asks the wrong node: no more is waited for
LIMIT_S = 45
JUDGE_HOST = 10         # a MAC of nobody's: who looks for two owners mustn't tell the client where the address is
BUSY_SHARE, BUSY_LEAST_MS = 0.1, 3.0  # late by so much of the blackout, and at least so much ...
OTHERS_SHARE = 0.05                   # ... while others took so much of a processor: the machine was too busy


class World:
    """A manager's pair while it is measured."""

    def __init__(self, manager, lateness):
        self.manager, self.lateness = manager, lateness
        self.watches = {}
        self.all_watches = {}
        manager.cut_power = self.power_cut
        self.power = threading.RLock()  # a fence device cuts it, too, from its own thread
        self.others = machine.Others(manager.nodes())

    def up(self):
        self.manager.up()
        for node in self.manager.nodes():
            self.watch(node)
        self.ready()

    def watch(self, node):
        self.watches[node.name] = AddressWatch(node, config.ADDRESS)
        self.all_watches.setdefault(node.name, []).append(self.watches[node.name])

    def down(self):
        for each in self.watches.values():
            each.stop()
        return self.manager.down()

    def ready(self):
        """Both nodes on and the pair complete; its owner."""
        def look():
            with self.power:
                for node in self.manager.nodes():
                    if not node.on():  # it was fenced
                        self.power_on(node)
                return self.manager.owner()
        return wait_for(f"{self.manager.name}'s pair to be complete", look, limit=LIMIT_S, every=0.05)

    def power_cut(self, node):
        with self.power:
            when = node.power_cut(at_once=True) if node.on() else boot_ms()
            if node.name in self.watches:
                self.watches.pop(node.name).stop(when)
            return when

    def power_on(self, node):
        self.others.lives_over(node)
        node.boot()
        self.watch(node)
        self.manager.start(node)

    def has_address(self, node):
        return node.name in self.watches and self.watches[node.name].there()

    def taken_over(self, node, limit=LIMIT_S):
        wait_for(f"{node.name} to have the address", lambda: self.has_address(node), limit=limit, every=0.005)


def served_again(probe, limit=LIMIT_S):
    """A silence shows after 100 ms in what the client tells."""
    probe.hold(SETTLED_S)
    wait_for("the client to be served", lambda: probe.history()[-1]["event"] == "served", limit=limit, every=0.01)


# Each begins at once and waits until what it does to clients is over, or the other node has had the address for long enough.

def power_cut(world, owner, probe):
    world.power_cut(owner)
    served_again(probe)


def planned_move(world, owner, probe):
    world.manager.move(owner)
    world.taken_over(world.manager.other(owner))
    served_again(probe)


def service_killed(world, owner, probe):
    owner.kill_service()
    served_again(probe)


def links_cut(world, owner, probe):
    world.manager.lab.cut()
    try:
        world.taken_over(world.manager.other(owner), limit=world.manager.patience)
    except LabError:
        pass  # as it should be: the owner is well
    probe.hold(LASTS_S)


def heal(world, owner):
    world.manager.lab.heal()


def owner_frozen(world, owner, probe):
    stopped = set()
    while new := [each.pid for each in owner.processes() if each.pid not in stopped]:
        for pid in new:
            signal_process(pid, signal.SIGSTOP)
        stopped.update(new)
    world.taken_over(world.manager.other(owner))
    probe.hold(LASTS_S)


def thaw(world, owner):
    if not owner.on():
        return
    # Children first: who wakes up must not find them still standing.
    for each in sorted(owner.processes(), key=lambda process: process.pid, reverse=True):
        signal_process(each.pid, signal.SIGCONT)
    end_process(owner.entered, signal.SIGCONT)  # nsenter stops with its child


def manager_killed(world, owner, probe):
    world.manager.kill(owner)
    world.taken_over(world.manager.other(owner))
    probe.hold(LASTS_S)


class Fault:
    def __init__(self, title, begin, undo=None, after=None):
        self.title, self.begin = title, begin
        self.undo = undo    # while the client still looks: what happens then is a part of it
        self.after = after  # once it doesn't


FAULTS = {
    "power cut": Fault("the owner loses its power", power_cut),
    "planned move": Fault("an operator moves the group", planned_move, after=lambda world, owner: world.manager.after_move(owner)),
    "service killed": Fault("kill -9 of the web server", service_killed, after=lambda world, owner: world.manager.after_service_killed(owner)),
    "links cut": Fault("no packet passes between the nodes; clients reach both", links_cut, undo=heal),
    "owner frozen": Fault("every process on the owner stands still, and goes on later", owner_frozen, undo=thaw),
    "manager killed": Fault("kill -9 of the manager on the owner; the web server goes on", manager_killed, undo=lambda world, owner: owner.on() and world.manager.start_again(owner)),
}


def play(world, name):
    """The figures of one repetition."""
    fault, manager = FAULTS[name], world.manager
    from_s, still_silent = time.monotonic(), False
    owner = world.ready()
    others, others_since = world.others.seconds(), time.monotonic()
    manager.lab.client.run(["ip", "neighbour", "flush", "dev", "eth0"])
    with manager.lab.client.probe(timeout_ms=2000, sample_mac=config.mac(JUDGE_HOST)) as probe:
        probe.wait_served(by=owner.name)
        time.sleep(0.05 + random.random() * (manager.looks_every if name == "service killed" else manager.beats_every))  # any moment of its own rhythm
        began = boot_ms()
        fault.begin(world, owner, probe)
        two_at_the_end = all(map(world.has_address, manager.nodes()))
        if fault.undo:
            fault.undo(world, owner)
            world.ready()
            try:
                served_again(probe, STALE_S)
            except LabError:
                still_silent = True
        seen = probe.stop()
    ended = boot_ms()
    if fault.after:
        fault.after(world, owner)
    phases = manager.phases()
    had = [spans(world.all_watches[node.name], began, ended) for node in manager.nodes()]
    late = world.lateness.worst(began, ended)
    others = max(0.0, world.others.seconds() - others) / (time.monotonic() - others_since)
    blackout = seen["blackout_ms"]
    return {"blackout_ms": blackout, "still_silent": still_silent, "lost": seen["lost"], "two_had_ms": round(both_ms(*had), 1),
            "two_answered_ms": round(seen["two_owner_instants"] * (seen["ended_ms"] - seen["started_ms"]) / max(1, seen["samples"]), 1),
            "two_until_undone": two_at_the_end, "late_ms": late, "others_cpu": round(others, 3),
            "busy": others > OTHERS_SHARE and late > max(BUSY_LEAST_MS, BUSY_SHARE * blackout), "seconds": round(time.monotonic() - from_s, 1),
            **({"phases": phases} if phases else {})}
