"""Samples the whole machine with perf, and divides the processor time of cgroups among programs and jobs, also short-lived ones."""
import collections
import contextlib
import pathlib
import signal
import socket
import struct
import subprocess
import threading

from unit_cost import name_of

SAMPLES_A_SECOND = 999
NETLINK_CONNECTOR, PROCESS_EVENTS, LISTEN, DONE = 11, 1, 1, 3
FORK, EXEC = 1, 2


def process_events():
    """Yields the kind of each event, its process, and for a fork the child."""
    with socket.socket(socket.AF_NETLINK, socket.SOCK_DGRAM, NETLINK_CONNECTOR) as events:
        events.bind((0, PROCESS_EVENTS))
        events.send(struct.pack("=IHHII IIIIHH I", 40, DONE, 0, 0, 0, PROCESS_EVENTS, 1, 0, 0, 4, 0, LISTEN))
        while True:
            with contextlib.suppress(OSError):  # Events were lost.
                yield struct.unpack_from("=I16xI4xI", events.recv(256), 36)


class ProgramProfile:
    """It records while it is entered. A process that ends before its arguments are read counts as its parent."""

    def __init__(self, data_file):
        self.data_file, self.perf, self.has_ended = data_file, None, False
        self.known = {}  # By process, its cgroup and name.
        self.seconds, self.starts = collections.Counter(), collections.Counter()  # By cgroup and name.

    def note(self, process):
        folder = pathlib.Path("/proc", str(process))
        with contextlib.suppress(OSError):
            if name := name_of(folder):
                self.known[process] = (folder / "cgroup").read_text().partition("0::")[2].strip(), name

    def follow_processes(self):
        for kind, process, child in process_events():
            if self.has_ended:
                return
            if kind == FORK and process in self.known:
                self.known.setdefault(child, self.known[process])
            elif kind == EXEC:
                self.note(process)
                self.starts[self.known.get(process, ("", ""))] += 1

    def __enter__(self):
        threading.Thread(target=self.follow_processes, daemon=True).start()
        for folder in pathlib.Path("/proc").glob("[0-9]*"):
            self.note(int(folder.name))
        self.perf = subprocess.Popen(["perf", "record", "--quiet", "--all-cpus", "--no-buildid", "-e", "cpu-clock",
                                      "-F", str(SAMPLES_A_SECOND), "-o", self.data_file])
        return self

    def __exit__(self, *_):
        self.has_ended = True
        self.perf.send_signal(signal.SIGINT)
        self.perf.wait()
        samples = subprocess.run(["perf", "script", "-i", self.data_file, "-F", "pid"], capture_output=True, text=True, check=True)
        for process, count in collections.Counter(samples.stdout.split()).items():
            self.seconds[self.known.get(int(process), ("", ""))] += count / SAMPLES_A_SECOND

    def below(self, tops):
        """Returns the seconds and the starts by name. The paths begin at the root of the hierarchy."""
        def by_name(counter):
            total = collections.Counter()
            for (cgroup, name), value in counter.items():
                total[name] += value * any(map(pathlib.Path(cgroup).is_relative_to, tops))
            return +total
        return by_name(self.seconds), by_name(self.starts)
