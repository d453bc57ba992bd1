"""Faults while `clusterctl add data` adopts the stores of a running writer."""
import os
import pathlib
import signal
import time

from copied_data.faults import Fault
from copied_data.pair import GENUINE, GROUP, LIMIT_S, ROOT
from replication.pair import Violation, status_of
from stores.model import STORES
from var_lib import inside

KINDS = ("power_cut", "kill_command", "full_disk", "power_cut", "kill_worker", "link_cut", "power_cut", "kill_job")
OWN_FILE = f"{ROOT}/own-file"


def addition(pair, path, name):
    return ["add", "data", path, "--group", GROUP, "--storage", "copy", f"--max-loss={pair.max_loss_s}s", "--name", name, "--yes"]


def adopt_each_store(pair):
    owner = pair.settle()
    for store in STORES:
        owner.ctl(*addition(pair, f"{ROOT}/{store}", store), check=True, timeout=LIMIT_S)
    pair.settle(owner)
    pair.check()


class AdoptionFault(Fault):
    """It begins and ends with an ordinary directory on the owner. The other node has an outdated one."""

    def _progress(self):
        home = inside(self.owner, "/var/lib/clusterd-data/copies/var-lib-stores")
        return {"the first copy": (home / "adopting").exists, "the new configuration": self._is_configured,
                "the last changes": (home / "files").exists, "the mount": lambda: ROOT in self.owner.mounts(),
                "the standby's copy": inside(self.standby, "/var/lib/clusterd-data/copies/var-lib-stores").exists}

    def _is_configured(self):
        return bool(self.pair.group(self.owner).get("data"))

    def _command_runs(self):
        return any(node.processes("clusterctl") for node in self.pair.nodes)

    def kill_job(self):
        self._signal(self.victim.processes("cluster-job"))

    def kill_command(self):
        self._signal(self.owner.processes("clusterctl"), self.dice.choice([signal.SIGKILL, signal.SIGINT]))

    def _hold(self):
        """Nothing can write while the only node with the data is off."""
        self._pause(0, 2.5)

    def during_adoption(self):
        pair, self.token = self.pair, os.urandom(16).hex()
        inside(self.standby, OWN_FILE).write_text(self.token)
        self.standby.run(["sync", "--file-system", ROOT])
        command = addition(pair, ROOT, "stores")
        self.owner.background(" ".join([self.owner.program("clusterctl"), *command]), "adoption.log")
        step, has_begun = self.dice.choice(list(self._progress().items()))
        pair.wait(step, lambda: has_begun() or (self._is_configured() and not self._command_runs()), every=0.01)
        time.sleep(self.dice.choice([0, 0, 0.05, 0.3]))
        pair.run.step(f"  at {step}")
        self._second_fault([KINDS[pair.counts["adoptions"] % len(KINDS)]])
        pair.counts["adoptions"] += 1
        pair.wait("the command to end", lambda: not self._command_runs())
        pair.wait("the repeated command to succeed", lambda: self._repeat(command), every=2)

    def _repeat(self, command):
        if any(each["state"] != "up" for node in self.pair.nodes for each in status_of(node)["nodes"]):
            return False
        group = self.pair.group(self.owner)
        self.pair.reset_if_failed(group)
        holders = [node for node in self.pair.nodes if os.path.exists(inside(node, GENUINE))]  # A seal raises an error.
        if not group.get("data") and holders and group["owner"] != holders[0].name:
            holders[0].ctl("move", GROUP, "--to", holders[0].name, check=True, timeout=LIMIT_S)
        done = self.owner.ctl(*command, timeout=LIMIT_S)
        with open(f"{self.owner.directory}/adoption.log", "a") as log:
            log.write(f"-- repeated at {time.strftime('%T')}, exit {done.returncode}:\n{done.stdout}{done.stderr}")
        return done.returncode == 0

    def judge(self):
        """The standby's copy must work too. The hand-back then prepares the next adoption."""
        pair = self.pair
        super().judge()
        last = pair.lab[pair.group(self.owner)["owner"]]
        below_mounts = pathlib.Path(self.standby.data_disk.path("var-lib"))
        places = ("stores*/own-file", "clusterd-data/sealed/*/*/own-file")
        if self.token not in (path.read_text() for place in places for path in below_mounts.glob(place)):
            raise Violation(f"the file that {self.standby.name} had at the path is gone")
        pair.move(pair.other(last))
        last.run(["sh", "-c", "rm -f /var/lib/clusterd-data/sealed/*/*/mail/genuine"])
        last.run(["sync", "--file-system", "/var/lib"])
        last.ctl("remove", "stores", "--hand-back", "--yes", check=True, timeout=LIMIT_S)
        pair.settle(pair.other(last))
        pair.check()
        for node in pair.nodes:
            node.run(["sh", "-c", "rm -rf /var/lib/stores.* /var/lib/clusterd-data/copies/var-lib-stores.*"])
