"""Samples the CPU time, the wake-ups and the memory of a systemd unit through its cgroups."""
import collections
import contextlib
import pathlib
import re
import time

SAMPLE_SECONDS = 0.37  # It divides none of the periods of what is measured.


def number_after(label, path):
    return int(re.search(rf"^{label}\s+(\d+)", path.read_text(), re.M)[1])


def name_of(process):
    words = (process / "cmdline").read_text().split("\0")
    name = pathlib.Path(words[0]).name
    return " ".join([name, *words[1:3]]).strip() if name == "cluster-agent" else name


class UnitCost:
    """The cost of a unit on all nodes. A cost is the share of one core, the wake-ups a second, and the memory in MiB."""

    def __init__(self, cgroups):
        self.cgroups = cgroups
        self.samples = 0
        self.kib = collections.Counter()  # By program, the sum of all samples.
        self.first, self.last = {}, {}  # By program and thread, the nanoseconds and the wake-ups.
        self.seen = collections.Counter()  # The samples of each program.
        self.began, self.cpu_before = time.monotonic(), self.cpu_seconds()
        self.seconds = self.share = 0

    def cpu_seconds(self):
        return sum(number_after("usage_usec", each / "cpu.stat") for each in self.cgroups) / 1e6

    def processes(self):
        for cgroup in self.cgroups:
            with contextlib.suppress(OSError):  # A resource's cgroup has been removed.
                for listing in cgroup.rglob("cgroup.procs"):
                    yield from (pathlib.Path("/proc", pid) for pid in listing.read_text().split())

    def sample(self):
        names = set()
        for process in self.processes():
            with contextlib.suppress(OSError, TypeError):  # The process has ended.
                name = name_of(process)
                self.kib[name] += number_after("Pss:", process / "smaps_rollup")
                names.add(name)
                self.sample_threads(name, process)
        self.seen.update(names)
        self.samples += 1
        self.seconds = time.monotonic() - self.began
        self.share = (self.cpu_seconds() - self.cpu_before) / self.seconds

    def sample_threads(self, name, process):
        for thread in (process / "task").iterdir():
            used = int((thread / "schedstat").read_text().split()[0]), number_after("voluntary_ctxt_switches:", thread / "status")
            self.first.setdefault((name, thread.name), used if self.samples == 0 else (0, 0))
            self.last[name, thread.name] = used

    def rate(self, name, column):
        return sum(used[column] - self.first[key][column] for key, used in self.last.items() if key[0] == name) / self.seconds

    def by_program(self):
        """The wake-ups of short-lived processes and threads cannot be sampled."""
        costs = {name: (self.rate(name, 0) / 1e9, self.rate(name, 1), self.kib[name] / self.samples / 1024)
                 for name in sorted(self.kib) if self.seen[name] > self.samples / 2}
        share, _, mib = map(sum, zip(*costs.values(), strict=True))
        return {**costs, "short-lived processes": (self.share - share, None, max(0, self.mib() - mib))}

    def mib(self):
        return self.kib.total() / self.samples / 1024

    def total(self):
        return self.share, sum(woken or 0 for _, woken, _ in self.by_program().values()), self.mib()


def sample_for(seconds, costs):
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        for cost in costs:
            cost.sample()
        time.sleep(SAMPLE_SECONDS)
