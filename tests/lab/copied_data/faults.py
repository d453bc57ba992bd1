"""Faults in a random order for copied directories. After each fault, the pair must recover and keep its promises."""
import collections
import math
import os
import random
import signal
import statistics
import time

from copied_data.backups import BACKUP_FAULTS, BackupFaults
from copied_data.pair import COPIES, GROUP, LIMIT_S, PERMIT_S, copying_jobs
from replication.disk_faults import DISK_FAULTS, DiskFaults
from replication.pair import Violation
from tools import signal_process, wait_for
from var_lib import inside

CHANGING = ("sqlite/files/items.db-wal", "ldap/files/data.mdb", "mail/files/new", "mail/files/cur")


class Fault(DiskFaults, BackupFaults):
    """One fault. Each method in FAULTS injects one kind on `victim`, and repairs what does not repair itself."""

    def __init__(self, pair, dice, owner):
        self.pair, self.dice, self.owner = pair, dice, owner
        self.standby = pair.other(owner)
        self.victim = owner if dice.random() < 0.6 else self.standby
        self.max_age_s = None  # Nothing may be lost, unless the fault can end a permit.
        self.unflushed = True  # Whether the page that is never flushed must have survived.
        self.single = True  # After one fault, the old owner must have preserved exactly the lost writes.

    def judge(self):
        starts = self.pair.check(self.max_age_s, self.unflushed)
        losses = [start for start in starts if start.lost]
        if self.single and losses and losses[0] is starts[0] and losses[0].host == self.owner.name:
            raise Violation(f"the group stayed on {self.owner.name}, and yet lost writes: {losses[0]}")
        if self.single and len(losses) == 1 and losses[0].lost >= 3:
            self.pair.check_preserved(self.pair.other(self.pair.lab[losses[0].host]))

    def _may_fail_over(self):
        self.max_age_s = self.max_age_s or self.pair.max_loss_s

    def _pause(self, low, high):
        """The length of a fault is part of the fault. It is given in permits."""
        time.sleep(self.dice.uniform(low, high) * PERMIT_S)

    def _hold(self):
        if self.dice.random() < 0.2:
            self._pause(0, 1.2)
        else:
            self._await_survivor()

    def _await_survivor(self):
        survivor, since = self.pair.other(self.victim), time.time() + 1.1 * PERMIT_S
        self.pair.wait(f"{survivor.name} to write or to refuse",
                       lambda: self.pair.checker.writing_host(since) == survivor.name or self.pair.refuses(survivor))

    def _serves_from_now(self, node):
        self._await("the ill node's copy to be marked", lambda: self.victim.name in self.pair.marks(node).values())
        since = time.time()
        return lambda: self.pair.checker.writing_host(since) == node.name

    def _disk_is_ill(self, loses_cache):
        if self.victim is self.owner:
            self.unflushed = self.unflushed and not loses_cache
            self._may_fail_over()

    def _signal(self, processes, number=signal.SIGKILL):
        for each in processes:
            signal_process(each.pid, number)

    def _cut_power(self, node, at_once=False):
        self.unflushed = False
        self._may_fail_over()
        node.power_cut(at_once)

    def _outdate_standby(self):
        self.standby.power_cut()
        self.pair.wait("the standby's copy to be marked", lambda: self.standby.name in self.pair.marks(self.owner).values())
        self._pause(0, 1)

    def _command_move(self):
        done = self.owner.ctl("move", GROUP, "--to", self.standby.name, timeout=LIMIT_S)
        if done.returncode != 0:
            self.pair.counts["moves_refused"] += 1
            self.pair.run.step(f"  {' '.join(done.stderr.split())}")

    def _second_fault(self, kinds=("power_cut", "power_cut", "kill_job", "kill_worker", "link_cut", "full_disk")):
        self.single = False
        kind = self.dice.choice(kinds)
        self.pair.run.step(f"  then {kind}")
        getattr(self, kind)()

    def move(self):
        self._command_move()

    def power_cut(self):
        self._cut_power(self.victim)
        self._hold()
        self.victim.power_on()

    def both_off(self):
        self.single = False
        self._cut_power(self.victim)
        self._pause(0, self.dice.choice([0, 1.5]))
        self._cut_power(self.pair.other(self.victim))
        for node in self.dice.sample(self.pair.nodes, 2):
            node.power_on()
            self._pause(0, self.dice.choice([0, 1.5]))

    def both_off_while_storing(self):
        """The standby stops in the middle of storing a moment, with only some of its changes on the disk. It then starts alone."""
        self.single, self.victim = False, self.owner
        changing = inside(self.standby, f"{COPIES}/var-lib-stores-{self.dice.choice(CHANGING)}")
        before = changing.stat().st_mtime_ns
        wait_for("the standby to store a moment", lambda: changing.stat().st_mtime_ns != before, LIMIT_S, every=0.0002)
        self.standby.freeze_cgroup(True)
        if self.dice.random() < 0.7:  # A commit of the filesystem's journal stores the names, but not the overwritten blocks.
            with open(self.standby.data_disk.path("unrelated"), "w") as file:
                os.fsync(file.fileno())
        self._cut_power(self.standby, at_once=True)
        self._cut_power(self.owner)
        self.standby.power_on()
        self._await_survivor()
        self.owner.power_on()

    def power_cut_after_move(self):
        """Whichever node runs the group next, it must have every write from before the move."""
        self.single = False
        self.owner.ctl("move", GROUP, "--to", self.standby.name, check=True, timeout=LIMIT_S)
        self.pair.wait_for_write(self.standby)
        self.pair.note_copied(self.pair.check()[-1].time)
        self.dice.choice([self.power_cut, self.both_off])()

    def link_cut(self):
        self._may_fail_over()
        links, one_way = self.dice.choice([((0, 1), False), ((0, 1), False), ((0, 1), True), ((1,), False)])
        self.pair.lab.cut(self.victim.name, self.pair.other(self.victim).name, links, one_way)
        self._pause(0.3, 3)
        self.pair.lab.heal()

    def isolation(self):
        """The victim loses its peer and the quorum disk, and keeps its own disk and page cache."""
        self._may_fail_over()
        self.pair.lab.disk(self.victim.name, "eio")
        self.pair.lab.cut()
        self._hold()
        self.pair.lab.heal()

    def full_disk(self):
        """Deleted files free some blocks, so the disk is filled repeatedly. A move is sometimes tried meanwhile."""
        self._disk_is_ill(loses_cache=False)
        for _ in range(self.dice.randint(4, 40)):
            self.victim.data_disk.fill()
            time.sleep(0.25)
        if self.dice.random() < 0.4:
            self._command_move()
        self.victim.data_disk.free()

    def kill_job(self):
        for _ in range(self.dice.randint(1, 3)):
            self._signal(copying_jobs(self.victim, with_children=self.dice.random() < 0.5))
            self._pause(0, 0.7)

    def freeze_job(self):
        stopped = copying_jobs(self.victim, with_children=False)
        self._signal(stopped, signal.SIGSTOP)
        self._pause(0.5, 3)
        self._signal(stopped, signal.SIGCONT)

    def kill_worker(self):
        self._may_fail_over()
        self._signal(self.victim.processes("clusterd-worker"))

    def kill_agent_host(self):
        self._signal(self.victim.processes("cluster-agent"))

    def kill_application(self):
        self._signal(self.owner.processes("slapd"))

    def during_move(self):
        self.owner.background(f"{self.owner.program('clusterctl')} move {GROUP} --to {self.standby.name}", "move.log")
        time.sleep(self.dice.uniform(0.05, 1))
        self._second_fault()
        self.pair.wait("the command to end", lambda: not self.owner.processes("clusterctl"))

    def during_catching_up(self):
        self._outdate_standby()
        self.standby.power_on()
        self._pause(0, 1)
        self._second_fault()

    def during_return(self):
        """A second fault follows while the old owner preserves its tree and receives the new owner's."""
        self._cut_power(self.owner)
        since = time.time()
        self.pair.wait("a takeover", lambda: self.pair.checker.writing_host(since) or self.pair.refuses(self.standby))
        self.owner.power_on()
        self._pause(0, 1)
        self._second_fault()

    def only_outdated_copy(self):
        """The owner is lost while the standby is outdated. The operator either waits for the owner or accepts the loss."""
        self._outdate_standby()
        self._cut_power(self.owner)
        self.standby.power_on()
        self.pair.wait("the standby to refuse", lambda: self.pair.refuses(self.standby))
        self._pause(0.5, 1)
        self.pair.check()
        self.max_age_s = None
        if self.dice.random() < 0.5:
            self.max_age_s = math.inf
            self.pair.accept_loss(self.standby)
            self.pair.wait_for_write(self.standby)
        self.owner.power_on()


OF_THE_OWNER = " of the owner"
# The faults that the promise is about come more often.
FAULTS = (*(name for name in vars(Fault) if not name.startswith("_") and name != "judge"), "move", *DISK_FAULTS, *BACKUP_FAULTS,
          "both_off_while_storing", "full_disk" + OF_THE_OWNER, *["power_cut" + OF_THE_OWNER] * 4)


def run_faults(pair, numbers, kinds=FAULTS, new_fault=Fault):
    """Injects one fault for each of the numbers. No entry of `kinds` is repeated before all were used."""
    run = pair.run
    seed = run.notes["seed"] = run.seed or 1
    injected = run.notes.setdefault("faults", collections.Counter())
    order, remaining, owner = random.Random(seed), [], pair.settle()
    for number in numbers:
        remaining = remaining or order.sample(kinds, len(kinds))
        kind, fault = remaining.pop(), new_fault(pair, random.Random(f"{seed}/{number}"), owner)
        if kind.endswith(OF_THE_OWNER):
            kind, fault.victim = kind.removesuffix(OF_THE_OWNER), owner
        time.sleep(fault.dice.uniform(0, 3))  # A moment has just arrived, and the fault may come at any time before the next.
        run.step(f"{time.strftime('%T')} fault {number}: {kind} (owner {owner.name}, victim {fault.victim.name})")
        injected[kind] += 1
        pair.cause = kind
        getattr(fault, kind)()
        pair.settle()
        fault.judge()
        owner = pair.lab[pair.group(owner)["owner"]]
        pair.delete_kept_trees()
        owner.ctl("reset", GROUP)  # Otherwise, the faults would add up to the restart and failover limits.


def summarize(pair):
    run = pair.run
    run.step(", ".join(f"{kind} {count}" for kind, count in sorted(run.notes["faults"].items())))
    totals = {"acknowledged": pair.checker.acknowledged(), **pair.counts}
    run.step(", ".join(f"{name.replace('_', ' ')} {count}" for name, count in totals.items()))
    for kind, ages in sorted(pair.ages_s.items()):
        run.step(f"{kind}: {len(ages)} losses of writes, median {statistics.median(ages):.2f} s, at most {max(ages):.2f} s")
