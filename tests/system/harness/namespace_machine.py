"""A machine without systemd: only namespaces, and a shell as its first process."""
import datetime
import json
import pathlib

from harness.machine import Machine
from harness.network import ROUTER

LOG = "/var/log/clusterd.jsonl"


class NamespaceMachine(Machine):
    is_enabled = False

    def first_process(self):
        return ["/bin/sh", "-c", "sleep infinity & wait"]

    def await_boot(self):
        self.sh(f"ip link set lo up; ip link set eth0 address {self.mac} up; ip address add {self.address}/24 dev eth0\n"
                f"ip route add default via {ROUTER}")
        if self.is_enabled:
            self.start_clusterd()

    def start_clusterd(self):
        self.is_enabled = True
        self.flush()
        self.run(["sh", "-ec", "mkdir -p /run/clusterd /var/lib/clusterd\n"
                  f"setsid --fork clusterd --node {self.name} --log-format json >>{LOG} 2>&1"],
                 preexec=lambda: pathlib.Path(self.payload(), "cgroup.procs").write_text("0"))

    def whole_log(self):
        log = pathlib.Path(self.root + LOG)
        return log.read_text(errors="replace") if log.exists() else ""

    def events(self):
        entries = [json.loads(line) for line in self.whole_log().splitlines() if line.startswith('{"id"') and line.endswith("}")]
        return [entry | {"time": datetime.datetime.fromisoformat(entry["time"]).timestamp()} for entry in entries]
