"""Faults in a random order. After each fault, the pair must recover and keep its promises."""
import collections
import contextlib
import random
import signal
import time

from replication.disk_faults import DiskFaults
from tools import LabError, boot_ms, signal_process

DEFAULT_FAULTS = 10


class Fault(DiskFaults):
    """One fault. Each method in FAULTS injects one kind of fault on `victim`, and repairs what does not repair itself."""

    def __init__(self, pair, dice, primary):
        self.pair, self.dice, self.primary = pair, dice, primary
        self.adapter = pair.adapter
        self.victim = primary if dice.random() < 0.7 else pair.other(primary)
        self.lasting = dice.random() < 0.7  # A lasting fault stays until the cluster has dealt with the fault.
        self._counts_before = pair.counts.copy()

    def judge(self):
        """Checks the promises when the pair has recovered."""
        self.pair.check()

    def _answered(self, count):
        return self.pair.counts[count] > self._counts_before[count]

    def _pause(self, low, high):
        """The length of a fault is part of the fault. It is given in permits."""
        time.sleep(self.dice.uniform(low, high) * self.adapter.permit_s)

    def _hold(self, survivor=None, permits=0):
        """Waits until writes are acknowledged again. Returns True if the survivor justifiably refuses to promote instead."""
        if not self.lasting or self.adapter.strict:
            self._pause(0, 1.2)
            return False
        since = boot_ms() + permits * self.adapter.permit_s * 1000

        def outcome():
            with contextlib.suppress(LabError):
                return self.pair.writer.first_ack(since)
            if survivor and self.pair.is_stranded(survivor):
                return "the survivor has no usable copy"
            return self.pair.refuses([survivor] if survivor else self.pair.nodes)
        return self.pair.wait("writes to be acknowledged while the fault lasts", outcome) is True

    def _serves_from_now(self, node):
        since = boot_ms()
        return lambda: self.adapter.strict or self.pair.writer.first_ack(since, node.name)

    def _signal(self, processes, number):
        for each in processes:
            signal_process(each.pid, number)

    def power_cut(self):
        survivor = self.pair.other(self.victim)
        self.victim.power_cut()
        if self._hold(survivor) and not self.adapter.accepts_loss and self.dice.random() < 0.5:
            self.pair.accept_loss(survivor)
            self._hold(survivor)
        self.victim.power_on()

    def link_cut(self):
        links, one_way = self.dice.choice([((0, 1), False), ((0, 1), False), ((0, 1), True), ((1,), False)])
        self.pair.lab.cut(self.victim.name, self.pair.other(self.victim).name, links, one_way)
        self._pause(0.3, 1.5)
        self.pair.lab.heal()

    def isolation(self):
        """The victim loses its peer and the quorum disk, but clients still reach the victim."""
        self.pair.lab.disk(self.victim.name, "eio")
        self.pair.lab.cut()
        self._hold(self.pair.other(self.victim), permits=1.1)
        self.pair.lab.heal()

    def kill_server(self):
        self._signal(self.adapter.server_processes(self.victim), signal.SIGKILL)

    def kill_agent_host(self):
        self._signal(self.victim.processes("cluster-agent"), signal.SIGKILL)

    def kill_worker(self):
        self._signal(self.victim.processes("clusterd-worker"), signal.SIGKILL)

    def kill_clusterd(self):
        """The server outlives clusterd, so only the gate keeps clients away from an old primary."""
        self.victim.freeze()
        others = [each for each in self.victim.ours() if each.name not in ("clusterd", "clusterd-worker")]
        self._signal(others, signal.SIGKILL)
        self.victim.kill_guard_and_worker()
        self._hold(self.pair.other(self.victim), permits=1.1)
        self.victim.start()

    def freeze_server(self):
        frozen = self.adapter.server_processes(self.victim)
        self._signal(frozen, signal.SIGSTOP)
        self._hold()
        self._signal(self.adapter.server_processes(self.victim), signal.SIGCONT)

    def freeze_clusterd(self):
        self.victim.freeze()
        self._hold(self.pair.other(self.victim), permits=1.1)
        self.victim.thaw()

    def full_disk(self):
        self.victim.data_disk.fill()
        with contextlib.suppress(LabError):
            self.pair.ask(self.adapter.use_disk_space)
        self._pause(0.3, 1)
        self.victim.data_disk.free()

    def move(self):
        """The cluster may refuse or undo the move, because an overloaded replica can be marked as outdated at any time."""
        done = self.victim.ctl("move", self.adapter.group, "--to", self.pair.other(self.primary).name,
                               *self.adapter.move_options, timeout=180)
        if done.returncode != 0:
            self.pair.counts["moves_refused"] += 1
            self.pair.run.step(f"  {' '.join(done.stderr.split())}")

    def during_rejoin(self):
        """The primary loses power. A second fault follows while the old primary becomes a replica."""
        survivor = self.pair.other(self.primary)
        self.lasting = True
        self.primary.power_cut()
        self._hold(survivor)
        self.primary.power_on()
        self.pair.wait("the rejoin to begin", lambda: self.pair.copy(self.primary)["role"] not in ("unknown", "stopped"))
        self._second_fault()

    def _second_fault(self):
        time.sleep(self.dice.choice([0, 0, 0.2, 1]))
        second = self.dice.choice(["power_cut", "power_cut", "kill_server", "kill_agent_host", "kill_worker", "link_cut",
                                   "freeze_clusterd"])
        self.victim = self.dice.choice(self.pair.nodes)
        self.pair.run.step(f"  then {second} on {self.victim.name}")
        getattr(self, second)()

    def both_off(self):
        self.victim.power_cut()
        self._pause(0, self.dice.choice([0, 1.5]))
        self.pair.other(self.victim).power_cut()
        first, second = self.dice.sample(self.pair.nodes, 2)
        first.power_on()
        self._pause(0, self.dice.choice([0, 1.5]))
        second.power_on()


FAULTS = tuple(name for name in vars(Fault) if not name.startswith("_") and name != "judge")


def run_faults(pair, count=DEFAULT_FAULTS, kinds=FAULTS, seed=1, new_fault=Fault):
    """Injects `count` faults. No kind is repeated before all kinds were used. --faults and --seed override the arguments."""
    run = pair.run
    seed = run.notes["seed"] = seed if run.seed is None else run.seed
    order = random.Random(seed)
    injected = run.notes["faults"] = collections.Counter()
    remaining, count = [], run.faults or count
    primary = pair.settle()
    try:
        for number in range(1, count + 1):
            remaining = remaining or order.sample(list(kinds), len(kinds))
            kind = remaining.pop()
            fault = new_fault(pair, random.Random(f"{seed}/{number}"), primary)
            role = "primary" if fault.victim is primary else "replica"
            run.step(f"{time.strftime('%T')} fault {number} of {count}: {kind}, {fault.victim.name} ({role})")
            injected[kind] += 1
            getattr(fault, kind)()
            primary = pair.settle()
            fault.judge()
            primary.ctl("reset", pair.adapter.group)  # Otherwise, the faults would add up to the restart and failover limits.
    finally:
        acks = pair.writer.acks()
        totals = {"acknowledged": len(acks), "confirmed": sum(ack.confirmed for ack in acks), "lost": 0, "refusals": 0}
        run.step(f"seed {seed}, {injected.total()} faults: " + ", ".join(f"{kind} {n}" for kind, n in sorted(injected.items())))
        run.step(", ".join(f"{name.replace('_', ' ')} {n}" for name, n in {**totals, **pair.counts}.items()))
