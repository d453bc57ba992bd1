"""Random faults that change a copy without clusterd: a restore, a server that something else starts, and an emptied disk."""
import contextlib
import time
from typing import NamedTuple

from replication.disk_faults import DISK_FAULTS
from replication.pair import REFUSAL_STANDS_S, Pair, Violation
from replication.random_faults import FAULTS, Fault, run_faults
from replication.snapshots import black_out, roll_back, take_snapshot
from tools import LabError, boot_ms, end_process


class Backup(NamedTuple):
    taken: float  # boot_ms
    keys: set  # The confirmed writes that it contains.


class DataFault(Fault):
    def __init__(self, pair, dice, primary, by_hand, backups):
        super().__init__(pair, dice, primary)
        self.by_hand, self.backups = by_hand, backups
        self.untouched = pair.other(self.victim)
        self.changed = False  # The cluster may ask about the victim's copy.

    def _tell(self, text):
        self.pair.run.step(f"  {text}")

    def _order(self, verb):
        self.pair.wait(f"'{verb}' to be accepted", lambda: self.untouched.ctl(verb, self.adapter.group, "--no-wait", check=True))

    def _take_down(self, how):
        """Ends the victim's server. Returns the function that gives the copy back to clusterd."""
        self._tell(f"after: {how}")
        if how == "offline":
            self._order("offline")
            self.pair.wait("both servers to stop", lambda: all(
                self.pair.copy(node)["role"] == "stopped" and not self.pair.server(node) for node in self.pair.nodes))
            return lambda: self._order("online")
        if how != "power cut":
            self.victim.terminate()
        if how != "stop":
            self.victim.power_cut()
            self.victim.boot()
        if self.lasting:
            self._hold(self.untouched)
        return self.victim.start

    def _questions(self):
        findings = self.pair.status(self.untouched)["diagnosis"]["findings"]
        return {each["code"] for each in findings} & {"copy-unknown", "no-current-copy"}

    def _use(self, node):
        self.pair.copy_command(node, "use")
        self._tell(f"the operator chooses the copy on {node.name}")

    def _await_primary(self, fallback):
        """If the cluster asks, the operator chooses the untouched copy while it is current, and otherwise `fallback`."""
        began, quiet_at = boot_ms(), time.monotonic()

        def look():
            nonlocal quiet_at
            questions = self._questions()
            if not questions or any(self.pair.copy(node)["role"] in ("unknown", "starting") for node in self.pair.nodes):
                quiet_at = time.monotonic()
            elif self.pair.copy(self.untouched)["current"]:
                if self.changed and "copy-unknown" in questions:
                    self._use(self.untouched)
            elif time.monotonic() - quiet_at > REFUSAL_STANDS_S:
                self.pair.justify_refusal([self.pair.copy(self.untouched)], self.pair.replication(self.untouched))
                self.pair.accept_loss(fallback, "use")
                quiet_at = time.monotonic()
            return self.pair.writer.first_ack(began)
        self.pair.wait("a primary", look)

    def _run_foreign_server(self, how, public):
        """A local write to that server must survive, unless the operator discards the copy."""
        resume, key, self.changed = self._take_down(how), None, True
        has_exited = self.by_hand.start(self.victim, public)
        self.pair.wait("the server to answer or exit", lambda: has_exited() or self.by_hand.ping(self.victim) or True)
        if has_exited():
            self._tell("the server did not start; see by-hand.log")
        elif self.dice.random() < 0.8:
            key = self._write_locally()
        if public and self.dice.random() < 0.5:
            self._tell("the server is stopped by hand")
            end_process(self.pair.server(self.victim), self.by_hand.stop_signal)
            self.pair.wait("the server to exit", has_exited)
        resume()
        self.pair.wait("clusterd to stop the server", has_exited)
        self._await_primary(fallback=self.victim)
        self.pair.settle()
        if key and not self._answered("discards") and key not in self.pair.stored_keys():
            raise Violation(f"the write {key} to the server on {self.victim.name} was overwritten without a question")

    def _write_locally(self):
        key = -round(boot_ms())
        self.by_hand.write(self.victim, key)
        self.pair.counts["writes_by_hand"] += 1
        self._tell("a local client writes to the server")
        with contextlib.suppress(LabError):
            self.pair.ask(self.adapter.keys, self.victim.name)
            raise Violation(f"a client reaches the writable server that was started by hand on {self.victim.name}")
        return key

    def start_by_hand(self):
        self._run_foreign_server(self.dice.choice(["offline", "stop"]), public=True)

    def reboot_with_unit(self):
        """The lab has no systemd. The server starts before clusterd, as the unit would start it if nothing blocked the unit."""
        self._run_foreign_server(self.dice.choice(["reboot", "power cut"]), public=False)

    def _back_up(self):
        resume = self._take_down("offline")
        for node in self.pair.nodes:
            self.by_hand.back_up(node)
            self.backups[node.name] = Backup(boot_ms(), self.pair.promised_keys() if self.pair.copy(node)["current"] else set())
        resume()
        self.pair.settle()

    def restore(self):
        """A file-level backup of the same node comes back. Only the operator may decide between it and the other copy."""
        if not self.backups or self.dice.random() < 0.25:
            self._back_up()
        how, with_id = self.dice.choice(["offline", "offline", "offline", "stop"]), self.dice.random() < 0.6
        resume, self.changed = self._take_down(how), True
        self._tell(f"the backup is restored {'with' if with_id else 'without'} {self.by_hand.id_file}")
        self.by_hand.restore(self.victim, with_id)
        restored = boot_ms()
        resume()
        if how == "offline" and self.dice.random() < 0.75:
            self._choose_backup(self.backups[self.victim.name], restored)
        else:
            self._await_primary(fallback=self.untouched)
            self.pair.settle()
        if not self._answered("discards"):
            raise Violation("after the restore, a copy was overwritten without a question")

    def _choose_backup(self, backup, restored):
        def asks():
            with contextlib.suppress(LabError):
                raise Violation(f"a copy was promoted without a question: {self.pair.writer.first_ack(restored)}")
            return "copy-unknown" in self._questions()
        self.pair.wait("the status to ask which copy is right", asks)
        acks = list(self.pair.writer.acks())
        self.pair.give_up(self.pair.promised_keys() - backup.keys, restored)
        self.pair.wait("the choice to be accepted", lambda: self._use(self.victim) or True)
        self.pair.settle()
        stored = self.pair.stored_keys()
        later = stored & {ack.key for ack in acks if ack.began > backup.taken}
        if later or backup.keys - stored:
            raise Violation(f"the primary lacks {len(backup.keys - stored)} writes of the backup, and has {len(later)} later ones")

    def blackout(self):
        """Both nodes lose what they have not flushed at the same moment. That alone must raise no question."""
        black_out(self.pair)
        for node in self.dice.sample(self.pair.nodes, 2):
            node.power_on()

    def _restore_snapshot(self, victim):
        """The data disk returns to a moment of the server's present run, usually after a blackout."""
        self.victim, self.untouched, self.changed = victim, self.pair.other(victim), True
        take_snapshot(self.pair, victim)
        if self.dice.random() < 0.7:
            self._tell(f"{victim.name} is rolled back after a blackout")
            black_out(self.pair)
        else:
            self._tell(f"{victim.name} is rolled back after a power cut")
            victim.power_cut()
        roll_back(victim)
        for node in self.dice.sample(self.pair.nodes, 2):
            if not node.on():
                node.power_on()
        self._await_primary(fallback=self.untouched)
        self.pair.settle(self.untouched.name)
        if not self._answered("discards"):
            raise Violation("the restored snapshot was not noticed")

    def primary_snapshot(self):
        self._restore_snapshot(self.primary)

    def replica_snapshot(self):
        self._restore_snapshot(self.pair.other(self.primary))

    def emptied_disk(self):
        resume = self._take_down(self.dice.choice(["power cut", "power cut", "stop", "offline"]))
        self.by_hand.empty(self.victim)
        resume()
        self._await_primary(fallback=self.untouched)

    def during_rebuild(self):
        """The operator orders a rebuild of the replica, and a second fault interrupts it."""
        def order():
            replica = self.pair.other(self.pair.lab[self.pair.replication(self.victim)["primary"]])
            self.pair.copy_command(replica, "rebuild", "--no-wait")
            return replica
        replica = self.pair.wait("the order to be accepted", order)
        self.pair.wait("the rebuild to begin", lambda: (copy := self.pair.copy(replica))["role"] == "rebuilding" or copy["current"],
                       every=0.03)
        self.lasting = False  # Without a replica, nothing can take over.
        self._second_fault()

    def judge(self):
        """A copy that only clusterd has written is preserved only after an accepted loss."""
        super().judge()
        if self._answered("discards") and not self.changed and not self._answered("losses_accepted"):
            raise Violation("a copy was preserved, although only clusterd has written to it")
        self.pair.compare_copies()
        for node in self.pair.nodes:
            self.pair.counts["old_copies_removed"] += self.by_hand.remove_old_copies(node)


DATA_FAULTS = ("restore", "start_by_hand", "reboot_with_unit", "emptied_disk", "during_rebuild", "blackout", "primary_snapshot",
               "replica_snapshot")
ALL_FAULTS = FAULTS + DISK_FAULTS + DATA_FAULTS
SHORT_FORM = ("power_cut", "isolation", "emptied_disk")


def run_database_faults(run, by_hand, kinds=ALL_FAULTS):
    """Injects each of `kinds` once. With --faults, all kinds are used."""
    backups = {}
    by_hand.adapter.permit_s = 2
    with Pair(run, by_hand.adapter, write_interval_s=0.1) as pair:
        run_faults(pair, len(kinds), ALL_FAULTS if run.faults else kinds,
                   new_fault=lambda *arguments: DataFault(*arguments, by_hand, backups))
