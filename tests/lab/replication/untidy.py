"""Random faults of a database that uses everything its server offers. After each fault, the test itself compares the copies."""
import contextlib
import itertools
import mmap
import pathlib
import time

from replication import unlike_nodes
from replication.comparisons import await_comparison
from replication.data_faults import DataFault
from replication.pair import POLL_S, Pair, Violation
from replication.random_faults import FAULTS, run_faults
from tools import LabError, boot_ms

KINDS = (*FAULTS, "power_cut", "power_cut", "power_cut", "during_rebuild")
STATEMENTS_PER_WRITE = 2
LONGEST_RECOVERY_S = 480  # A rewound PostgreSQL copy that lacks a part of the log gets a base backup only after five minutes.
KEPT_KEYS = 2000  # The load deletes older rows. That takes longer than a fault, so it erases no difference before it is seen.


class Untidy:
    """A base for adapters. Each of the writer's writes comes after some statements of `load`, which may fail.

    In a statement, {k} is the write's key, {old} is the oldest key to keep, and {n} is 0, 1 or 2.
    """

    load = ()
    permit_s = 2

    def __init__(self, attributes=""):
        super().__init__()
        self._attributes = attributes
        self._turns = itertools.count()
        self._paused = mmap.mmap(-1, 1)  # The writer is another process.
        self._succeeded = mmap.mmap(-1, len(self.load))

    def resource_xml(self):
        return super().resource_xml().replace('name="db"', f'name="db" {self._attributes}')

    def boot_commands(self, node):
        return unlike_nodes.mount_commands(node) + super().boot_commands(node)

    def prepare(self, node):
        unlike_nodes.pass_locale_to_daemon(node)
        super().prepare(node)

    def write(self, connection, key):
        while self._paused[0]:
            time.sleep(0.02)
        for turn in itertools.islice(self._turns, STATEMENTS_PER_WRITE if key > 0 and self.is_primary(connection) else 0):
            index = turn % len(self.load)
            if self.attempt(connection, self.load[index].format(k=key, old=key - KEPT_KEYS, n=key % 3)):
                self._succeeded[index] = 1
        return super().write(connection, key)

    @contextlib.contextmanager
    def paused(self):
        self._paused[0] = 1
        try:
            yield
        finally:
            self._paused[0] = 0

    def unused_statements(self):
        return [statement for index, statement in enumerate(self.load) if not self._succeeded[index]]

    def is_primary(self, connection):
        raise NotImplementedError

    def attempt(self, connection, statement):
        """Returns False if the server refuses the statement."""
        raise NotImplementedError

    def await_replay(self, pair, primary, replica):
        raise NotImplementedError

    def contents(self, pair, node):
        """The exact rows or the definition of each object, as a sorted list by name. For a "sequence NAME", its next value."""
        raise NotImplementedError

    def repair_primary(self, pair, primary):
        """Does what the server's manual says about tables that a crash has damaged. Returns their names."""
        return []

    def unblock_rebuild(self, primary, message):
        """Follows the status's advice about a replica that cannot be rebuilt. Returns whether it changed anything."""
        return False

    def before_fault(self, primary, dice):
        """Undoes what earlier faults have left behind."""


class UntidyPair(Pair):
    def wait(self, what, condition, limit=LONGEST_RECOVERY_S, every=POLL_S):
        return super().wait(what, condition, limit, every)

    def _operate(self, group):
        super()._operate(group)
        seen = self._replication_in(group)
        if seen["primary"] and self.adapter.unblock_rebuild(self.lab[seen["primary"]], seen["summary"]):
            self.counts["rebuilds_unblocked"] += 1
            self.run.step(f"  the operator follows the advice: {seen['summary']}")


def differences(on_primary, on_replica):
    """A replica's sequence may be ahead, because servers log more values than they have used."""
    found = []
    for name in sorted(on_primary.keys() | on_replica.keys()):
        first, second = on_primary.get(name), on_replica.get(name)
        if first is None or second is None:
            found.append(f"{name} is only on the {'replica' if first is None else 'primary'}")
        elif name.startswith("sequence "):
            found += [f"{name} is at {first} on the primary, and at {second} on the replica"] if second < first else []
        elif first != second:
            pairs = itertools.zip_longest(first, second)
            example = next(each for each in pairs if each[0] != each[1])
            found.append(f"{name} has {len(first)} and {len(second)} rows, such as {example[0]!r:.300} and {example[1]!r:.300}")
    return found


def compare_copies(pair):
    """Raises a Violation if a current replica differs from its primary. Returns the number of rows."""
    adapter = pair.adapter

    def roles():
        seen = pair.replication(pair.nodes[0])
        return seen["primary"], [(each["role"], each["current"]) for each in seen["copies"]]

    def read_both(primary):
        on_primary = adapter.contents(pair, primary)
        adapter.await_replay(pair, primary, pair.other(primary))
        return on_primary, adapter.contents(pair, pair.other(primary))

    def compare():
        primary = pair.settle()
        with adapter.paused():
            before = roles()
            for table in adapter.repair_primary(pair, primary):
                pair.counts["tables_repaired"] += 1
                pair.run.step(f"  the operator repairs {table} on the primary")
            last, both = None, read_both(primary)
            while differences(*both) and both != last:  # A statement may have been under way.
                last, both = both, read_both(primary)
            if roles() != before or before[0] != primary.name or not all(current for _, current in before[1]):
                raise LabError("a copy has changed its state during the comparison")
        if found := differences(*both):
            raise Violation(f"the current replica on {pair.other(primary).name} differs from the primary: " + "; ".join(found))
        return sum(len(rows) for rows in both[0].values() if isinstance(rows, list))
    return pair.wait("a comparison of the copies", compare)


class UntidyFault(DataFault):
    def __init__(self, pair, dice, primary, by_hand):
        super().__init__(pair, dice, primary, by_hand, backups={})
        with contextlib.suppress(LabError):
            self.adapter.before_fault(primary, dice)

    def power_cut(self):
        """The operator waits for the node instead of accepting a loss. An unflushed write shows that the page cache is lost."""
        victim, mark = self.victim, str(boot_ms())
        with contextlib.suppress(OSError):
            pathlib.Path(victim.data_disk.path("unflushed")).write_text(mark)
        victim.power_cut()
        self._hold(self.pair.other(victim))
        victim.power_on()
        path = pathlib.Path(victim.data_disk.path("unflushed"))
        self.pair.counts["power_cuts_that_lost_the_cache"] += not path.exists() or path.read_text() != mark
        path.unlink(missing_ok=True)  # ext4 would flush a file that is overwritten.

    def judge(self):
        self.pair.check()
        self.pair.counts["rows_compared"] += compare_copies(self.pair)
        self.pair.counts["comparisons"] += 1
        for finding in self.pair.status(self.pair.nodes[0])["diagnosis"]["findings"]:
            if finding["code"] == "copies-differ":
                raise Violation(f"the copies are equal, but the status says: {finding['message']}")
        if self._answered("discards"):
            self._tell("both copies were kept, and the operator has discarded the replica's")
            if self.adapter.asks_only_after_loss and not self._answered("losses_accepted"):
                raise Violation("a copy was preserved, although only clusterd has written to it")
        for node in self.pair.nodes:
            self.by_hand.remove_old_copies(node)


def run_untidy_faults(run, by_hand):
    adapter = by_hand.adapter
    with UntidyPair(run, adapter, write_interval_s=0.12) as pair:
        zones = {node.run(["date", "+%z"]).stdout for node in pair.nodes}
        run.expect(len(zones) == 2, f"the nodes have the same time zone: {zones}")
        try:
            pair.wait("each statement of the load to succeed", lambda: not adapter.unused_statements(), limit=60)
        except LabError as error:
            raise LabError(f"these statements never succeed: {adapter.unused_statements()}") from error
        compare_copies(pair)
        run_faults(pair, len(KINDS), KINDS, new_fault=lambda *arguments: UntidyFault(*arguments, by_hand))
        if pair.replication(run.alpha).get("comparison", {}).get("every_ms"):
            result = await_comparison(pair)
            run.expect(not result["differences"], f"the copies are equal, but the timer has found: {result}")
        run.expect(pair.counts["power_cuts_that_lost_the_cache"] or not run.notes["faults"]["power_cut"],
                   "no power cut has lost an unflushed write")
