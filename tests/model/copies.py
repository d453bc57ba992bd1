#!/usr/bin/env python3
"""Explores every order of the steps in docs/internals/replication.md, with all rules and then without each one.

It assumes what the other models show: decisions are atomic, and a group is taken only from a node that has no permit or has
released it. Faults come in any number and order. A primary can outlive its permit. A new mark, id or history voids whatever names
the old one, so only the number of writes is bounded. One server stands for all engines: a crash may empty it, and it may
resynchronise by itself.
"""
import argparse
import collections
import sys
from typing import NamedTuple, Optional

RULES = {
    "start-as-replica": "a server always starts read-only",
    "follow-nobody": "a server starts without following a primary",
    "not-old": "an outdated copy is not promoted",
    "same-id": "a copy whose id differs from the decision's is not promoted",
    "mark-then-promote": "the peer is marked before a promotion",
    "mark-then-release": "the peer is marked before commits stop waiting",
    "new-mark": "that mark is new, even if the peer is outdated already",
    "name-mark": "a target counts only under the mark that it names",
    "name-id": "a target counts only for the replica's id that was known before it was read",
    "confirm-waiting": "waiting is in effect before the target is read",
    "reach-target": "the replica has reached the target",
    "same-history": "the replica's position is in the primary's history",
    "one-change": "a change of waiting is confirmed before the next one",
    "end-orders": "a new agent host ends its predecessor's orders",
    "demote-first": "a group is handed over only after the demotion",
    "final-position": "in a switchover, the replica reaches the final position",
    "drop-id": "the id is dropped before a rewind",
    "beside-primary": "a rewind begins only while a current primary runs",
    "not-kept": "a preserved copy is not rewound",
    "stay-stopped": "no server starts on a half-rewound copy",
    "never-chosen": "an operator cannot choose a half-rewound copy",
}
FEWEST_WRITES = {"name-id": 2, "same-history": 2}  # Without one of these rules, no violation has fewer writes.


class Node(NamedTuple):
    permit: bool = True
    primary: bool = False
    log: tuple = ()
    follows: bool = False
    joined: bool = False  # It has streamed from the newest primary, or was that primary until its demotion.
    copy: str = "old"  # In the decision: current, old, kept, or lost if the copy has another id.
    half: bool = False  # A rewind has begun and has not finished.
    behind: bool = False  # The node has not yet learned that it is current, or the owner.
    step: str = "idle"
    want: bool = False  # Whether commits wait: as configured, as read by the server, and in effect.
    read: bool = False
    waits: bool = False
    late: bool = False  # A dead agent host has left an order to stop waiting.
    at: Optional[int] = None  # The positions that it has reported as a replica and as the primary. They may be of any age.
    target: Optional[int] = None

    def restarted(self):
        return self._replace(primary=False, follows=False, step="idle", want=False, read=False, waits=False, late=False)

    def is_marked(self):
        return self.copy in ("old", "kept")


class World(NamedTuple):
    nodes: tuple = (Node(copy="current"), Node())
    owner: int = 0
    acked: frozenset = frozenset()
    written: int = 0
    final: Optional[tuple] = None
    harm: str = ""

    def key(self):
        """The nodes' names do not matter."""
        return (self.nodes[self.owner], self.nodes[1 - self.owner]) + self[2:]

    def violation(self):
        serving = [set(node.log) for node in self.nodes if node.primary and node.permit]
        if any(node.half and (node.primary or node.follows) for node in self.nodes):
            return "a half-rewound copy is served"
        if len(serving) > 1:
            return "there are two primaries"
        if serving and not self.acked <= serving[0]:
            return "an acknowledged write is lost"
        if serving and not set(self.final or ()) <= serving[0]:
            return "a switchover has lost a write"
        return self.harm


class Steps:
    """What one node can do next. The generators yield a description and the next world."""

    def __init__(self, world, index, without, writes):
        self.world, self.index, self.without, self.writes = world, index, without, writes
        self.me, self.peer, self.owns = world.nodes[index], world.nodes[1 - index], world.owner == index
        self.runs = not self.me.half or without == "stay-stopped"

    def to(self, me=None, peer=None, **changes):
        nodes = (me or self.me, peer or self.peer)
        return self.world._replace(nodes=nodes[::-1] if self.index else nodes, **changes)

    def own(self, **changes):
        return self.to(self.me._replace(**changes))

    def emptied(self, me, new_id=True, harm=""):
        me, peer = me._replace(log=(), joined=False), self.peer
        if new_id:
            me = me._replace(at=None, copy="lost" if me.copy == "current" else me.copy)
        if new_id and self.without != "name-id":
            peer = peer._replace(target=None, step="idle" if peer.step in ("enable", "confirm") else peer.step)
        return self.to(me, peer, final=None, harm=harm)

    def marked(self, step):
        void = {} if self.without == "name-mark" else {"target": None}
        copy = "kept" if self.peer.copy == "kept" else "old"
        return self.to(self.me._replace(step=step, **void), self.peer._replace(copy=copy, **void))

    def faults(self):
        me, peer = self.me, self.peer
        again = me.restarted()._replace(primary=me.primary and self.without == "start-as-replica",
                                        follows=self.runs and self.without == "follow-nobody")
        yield "the server crashes, and keeps its data", self.to(again)
        yield "the server crashes, and is empty", self.emptied(again._replace(half=False))
        yield "the agent host crashes", self.own(step="idle", late=me.late or me.step == "release" and self.without == "end-orders")
        yield "loses its permit", self.to(me._replace(permit=False, step="idle"), final=None)
        if me.permit and self.owns and not me.behind:
            yield "a late request marks the peer", self.marked(me.step)
        may_choose = not me.half or self.without == "never-chosen"
        if me.permit and not peer.permit and me.copy != "current" and not me.primary and may_choose:
            yield "an operator accepts the loss", self.to(
                Node(log=me.log, copy="current", half=me.half), Node(permit=False, log=peer.log, copy="kept", half=peer.half),
                owner=self.index, acked=self.world.acked & set(me.log), final=None)

    def progress(self):
        me = self.me
        yield from self.primary_server() if me.primary else self.replica_server()
        if not me.permit:
            yield "gets a permit", self.to((me.restarted() if me.primary else me)._replace(permit=True, behind=False))
            return
        yield "learns the decision", self.own(behind=False)
        if not self.owns:
            yield from self.leader()
        if self.owns and not me.behind:
            yield from self.synchrony() if me.primary else self.promotion()
        elif not me.primary:
            yield from self.standby()
            yield from self.rewind()

    def primary_server(self):
        me, world = self.me, self.world
        if world.written < self.writes:
            yield f"takes write {world.written}", self.to(me._replace(log=me.log + (world.written,)), written=world.written + 1)
        if not me.waits:
            yield "acknowledges without waiting", self.to(acked=world.acked | set(me.log))
        elif self.peer.follows and self.peer.joined:
            yield "acknowledges what the replica has", self.to(acked=world.acked | set(me.log[:len(self.peer.log)]))
        yield "the server reads its setting", self.own(read=me.want)
        yield f"waiting={me.read} takes effect", self.own(waits=me.read)
        if me.late:
            yield "the dead host's order arrives", self.own(want=False, late=False)

    def replica_server(self):
        me, peer = self.me, self.peer
        if me.follows and peer.primary:
            if me.log == peer.log[:len(me.log)]:
                yield "streams", self.own(log=peer.log[:len(me.log) + 1], joined=True)
            yield "resynchronises by itself", self.own(log=peer.log, joined=True)

    def standby(self):
        me = self.me
        if me.copy == "kept":
            yield "an operator discards the copy", self.own(copy="old")
        elif self.runs:
            yield "follows", self.own(follows=True)
            if me.joined or self.without == "same-history":
                yield f"reports position {len(me.log)}", self.own(at=len(me.log))

    def rewind(self):
        """A node that is behind still sees its copy as outdated. A finished rewind may lack any of the primary's writes."""
        me, peer = self.me, self.peer
        if me.half and peer.primary:
            yield "finishes the rewind", self.own(half=False)
        outdated = self.without == "not-kept" if me.copy == "kept" else me.copy == "old" or me.behind
        if outdated and (peer.primary and peer.copy == "current" or self.without == "beside-primary"):
            unique = set(me.log) - set(peer.log)
            harm = "a rewind destroys the only copy of a write" if unique & self.world.acked or unique and me.copy == "kept" else ""
            yield "begins a rewind", self.emptied(me._replace(half=True, follows=False), self.without != "drop-id", harm)

    def leader(self):
        me, peer, final = self.me, self.peer, self.world.final
        if peer.target is not None and me.at is not None and (me.at >= peer.target or self.without == "reach-target"):
            yield "its copy becomes current", self.own(copy="current", behind=True)
        if me.is_marked() and self.without != "not-old":
            return
        if not peer.permit:
            yield "takes over", self.to(me._replace(behind=True), owner=self.index, final=None)
        elif peer.step == "idle" and (not peer.primary or self.without == "demote-first"):
            if final is None or me.joined and len(me.log) >= len(final) or self.without == "final-position":
                yield "is handed the group", self.to(me._replace(behind=True), owner=self.index)

    def promotion(self):
        me = self.me
        if me.step == "idle" and (me.copy == "current" or self.without == ("not-old" if me.is_marked() else "same-id")):
            yield "stops following, and checks its id", self.own(step="ask", follows=False)
        elif me.step == "ask" and self.without == "mark-then-promote":
            yield "asks for no mark", self.own(step="promote")
        elif me.step == "ask":
            yield "marks the peer", self.marked("promote")
        elif me.step == "promote":
            peer = self.peer._replace(joined=False, at=self.peer.at if self.without == "same-history" else None)
            yield "is promoted", self.to(me._replace(step="idle", primary=True, joined=False), peer)

    def synchrony(self):
        me = self.me
        settled = me.waits == me.want or self.without == "one-change"
        if me.step == "idle":
            yield "marks the peer", self.marked("release")
            if self.without == "mark-then-release" or self.peer.is_marked() and self.without == "new-mark":
                yield "asks for no mark", self.own(step="release")
            yield "notes the mark and the replica's id", self.own(step="enable")
            if not self.peer.is_marked():
                yield "is demoted", self.to(me.restarted()._replace(joined=True), final=me.log)
        elif me.step == "release" and settled:
            yield "turns waiting off", self.own(step="idle", want=False)
        elif me.step == "enable" and settled:
            yield "turns waiting on", self.own(step="confirm", want=True)
        elif me.step == "confirm" and (me.waits or self.without == "confirm-waiting"):
            yield f"reports target {len(me.log)}", self.own(step="idle", target=len(me.log))


def successors(world, without, writes):
    for index, name in enumerate("AB"):
        steps = Steps(world, index, without, writes)
        yield from ((True, name, *step) for step in steps.faults())
        yield from ((False, name, *step) for step in steps.progress())


def dead_end(numbers, sources):
    """A state with a current copy from which no steps without a fault lead to a primary with a current replica."""
    healthy = [number for (owner, standby, *_), number in numbers.items()
               if owner.primary and owner.permit and standby.permit and owner.copy == standby.copy == "current"]
    reached = set(healthy)
    for number in healthy:
        healthy += sources[number] - reached
        reached |= sources[number]
    return next((key for key, number in numbers.items() if number not in reached and "current" in (key[0].copy, key[1].copy)), None)


def search(without, writes):
    """Searches breadth first. Returns the number of states, the violation if there is one, and the shortest way to it."""
    numbers, origins, sources = {World().key(): 0}, [None], collections.defaultdict(set)
    queue = collections.deque([(0, World())])
    while queue:
        source, world = queue.popleft()
        for is_fault, name, what, after in successors(world, without, writes):
            number = numbers.setdefault(after.key(), len(origins))
            if not is_fault:
                sources[number].add(source)
            if number < len(origins):
                continue
            origins.append((source, f"{name}: {what}"))
            queue.append((number, after))
            if after.violation():
                trace = []
                while origins[number]:
                    number, line = origins[number]
                    trace.insert(0, line)
                return len(origins), after.violation(), trace
    stuck = dead_end(numbers, sources)
    return (len(origins), "the pair cannot recover", [str(stuck)]) if stuck else (len(origins), "", [])


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--writes", type=int, default=1, help="the number of writes (default: 1)")
    parser.add_argument("--without", action="append", choices=["nothing", *RULES], help="run only this case, and print its steps")
    given = parser.parse_args()
    failed = False
    for rule in given.without or ["nothing", *RULES]:
        states, violation, trace = search(rule, max(given.writes, FEWEST_WRITES.get(rule, 1)))
        unexpected = bool(violation) != (rule in RULES)
        case = f"without {rule} ({RULES[rule]})" if rule in RULES else "with all rules"
        print(f"{'FAILED' if unexpected else 'ok'}: {case}: {violation or 'no violation'}; {states} states", flush=True)
        print("".join(f"    {line}\n" for line in trace if unexpected or given.without), end="")
        failed |= unexpected
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
