"""Blackouts, and backups of a node's store that are restored later."""
import os

from copied_data.pair import COPIES, LIMIT_S, ROOT
from replication.pair import Violation
from var_lib import STORE, inside


def back_up(node):
    """tar fails if files change meanwhile, but writes the archive."""
    node.run(["tar", "-cf", "/run/lab/store.tar", "--ignore-failed-read", "-C", STORE, "."], check=False)


def unpack_backup(node, replacing=False):
    if replacing:
        node.run(["find", STORE, "-mindepth", "1", "-delete"])
    node.run(["tar", "-xf", "/run/lab/store.tar", "-C", STORE], check=replacing)
    node.run(["sync", "--file-system", STORE])


def black_out(pair):
    for node in pair.nodes:
        if node.cgroup:
            node.freeze_cgroup(True)
    for node in pair.nodes:
        node.power_cut(at_once=True)


def use_copy(node, resource):
    done = node.ctl("copy", "use", resource, input=resource + "\n", check=True, timeout=LIMIT_S)
    print(done.stderr, done.stdout, flush=True)


class BackupFaults:
    """Methods of faults.Fault."""

    def _black_out(self):
        self.single = self.unflushed = False
        self._may_fail_over()
        black_out(self.pair)

    def blackout(self):
        """An upload that was never flushed has reached the standby. It must survive somewhere."""
        upload = os.urandom(20_000)
        inside(self.owner, f"{ROOT}/mail/upload").unlink(missing_ok=True)
        inside(self.owner, f"{ROOT}/mail/upload").write_bytes(upload)
        self.pair.settle()
        self._black_out()
        for node in self.dice.sample(self.pair.nodes, 2):
            node.power_on()
        self.pair.settle()
        found = [each for node in self.pair.nodes for each in inside(node, COPIES).glob("*mail/*/upload")]
        if upload not in (each.read_bytes() for each in found):
            raise Violation(f"the upload is in none of {found}")

    def restored_store(self):
        """If the group waits for a choice, the operator chooses the copy that was not restored."""
        back_up(self.victim)
        self.pair.settle()
        self.pair.settle()
        self._black_out()
        self.victim.boot()
        unpack_backup(self.victim, replacing=self.dice.random() < 0.5)
        sound = self.pair.other(self.victim)
        self.victim.start()
        self._pause(0, self.dice.choice([0, 3]))
        sound.power_on()
        self.pair.wait("the group to run or to wait for a choice",
                       lambda: self.pair.findings(sound, "copy-unknown") or self.pair.group(sound)["state"] == "online")
        if self.pair.findings(sound, "copy-unknown"):
            use_copy(sound, "mail")
            self.pair.counts["copies_chosen"] += 1

    def restore_over_running_standby(self):
        back_up(self.standby)
        self.pair.settle()
        unpack_backup(self.standby)
        self._command_move()


BACKUP_FAULTS = tuple(name for name in vars(BackupFaults) if not name.startswith("_"))
