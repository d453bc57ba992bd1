"""What the machine itself does while something is measured on it: how late it lets a waiting process run, its load, what is installed. Used by
failover. Started as a program with a processor's number it is the process that waits there."""
import json
import os
import platform
import re
import resource
import shutil
import signal
import subprocess
import sys
import time

EVERY_S = 0.005
TOLD_MS = 1.0


class Lateness:
    """On each processor a process that sleeps 5 ms again and again, of the same priority as what is measured, and tells when it woke up late."""

    def __init__(self, folder):
        self.files = []
        self.processes = []
        for cpu in sorted(os.sched_getaffinity(0)):
            path = os.path.join(folder, f"late-{cpu}.jsonl")
            with open(path, "w") as file:
                self.processes.append(subprocess.Popen([sys.executable, "-B", os.path.abspath(__file__), str(cpu)], stdin=subprocess.PIPE, stdout=file))
            self.files.append(path)

    def worst(self, since, until):
        """ms by which a process was late, at most, between two times of boot_ms."""
        worst = 0.0
        for path in self.files:
            with open(path) as file:
                for line in file:
                    if line.endswith("\n"):
                        when, late = json.loads(line)
                        if since <= when and when - late <= until:
                            worst = max(worst, late)
        return worst

    def stop(self):
        for process in self.processes:
            process.stdin.close()  # its sign to end; also when we are killed
            process.wait()


def busy_s():
    """CPU seconds that all the machine's processors were not idle, or taken away by the machine below."""
    with open("/proc/stat") as file:
        user, nice, system, _, _, irq, softirq, steal = map(int, file.readline().split()[1:9])
    return (user + nice + system + irq + softirq + steal) / os.sysconf("SC_CLK_TCK")


def ours_s():
    """CPU seconds of this process and its ended children, which measure."""
    return sum(each.ru_utime + each.ru_stime for each in map(resource.getrusage, (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN)))


def group_s(cgroup):
    """CPU seconds of a node, by its cgroup."""
    try:
        with open(os.path.join(cgroup or "", "cpu.stat")) as file:
            return int(file.readline().split()[1]) / 1e6
    except OSError:
        return 0.0


class Others:
    """CPU seconds of what has nothing to do with the measurement: not of this process, nor of the nodes. `lives_over` is told before a node is started again."""

    def __init__(self, nodes):
        self.nodes, self.spent = nodes, 0.0

    def lives_over(self, node):
        self.spent += group_s(node.cgroup)

    def seconds(self):
        return busy_s() - ours_s() - self.spent - sum(group_s(node.cgroup) for node in self.nodes)


def built(root, bin_dir, *targets):
    """Where the programs are: those of bin_dir, or else this tree's, built as it stands."""
    if bin_dir:
        return os.path.abspath(bin_dir)
    if missing := [each for each in ("cmake", "ninja") if not shutil.which(each)]:
        raise SystemExit(f"{' and '.join(missing)} not found; packaging/install-deps installs what a build needs")
    for command in (["cmake", "--preset", "release"], ["ninja", "-C", "build/release", *targets]):
        if subprocess.run(command, cwd=root, stdout=sys.stderr).returncode != 0:
            raise SystemExit(f"{' '.join(command)} failed; packaging/install-deps installs what a build needs")
    return os.path.join(root, "build", "release", "bin")


def wait_and_tell(cpu):
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # a terminal's goes to all; who started this one ends it
    os.sched_setaffinity(0, {cpu})
    os.set_blocking(0, False)
    looked = 0
    while True:
        due = time.clock_gettime(time.CLOCK_BOOTTIME) + EVERY_S
        time.sleep(EVERY_S)
        now = time.clock_gettime(time.CLOCK_BOOTTIME)
        if (now - due) * 1000 >= TOLD_MS:
            print(json.dumps([round(now * 1000, 1), round((now - due) * 1000, 1)]), flush=True)
        if now - looked > 0.2:
            looked = now
            try:
                if os.read(0, 1) == b"":
                    return
            except BlockingIOError:
                pass


def described():
    """For the results: nothing by which somebody would know whose machine it is."""
    with open("/proc/cpuinfo") as file:
        model = re.search(r"^model name\s*: (.*)$", file.read(), re.M)
    with open("/proc/meminfo") as file:
        memory = int(file.readline().split()[1]) >> 20
    with open("/etc/os-release") as file:
        system = re.search(r'^PRETTY_NAME="(.*)"', file.read(), re.M)
    return {"cpu": model.group(1) if model else platform.machine(), "processors": len(os.sched_getaffinity(0)), "memory_gib": memory + 1,
            "kernel": platform.release().split("-")[0], "system": system.group(1) if system else platform.system(), "load": round(os.getloadavg()[0], 2)}


def in_words(machine):
    """Of described(), with the version of "clusterd"."""
    return f"{machine['cpu']}, {machine['processors']} processors, {machine['memory_gib']} GiB, {machine['system']}, kernel {machine['kernel']}, load {machine['load']} at the start; clusterd {machine['clusterd']}."


def version_of(bin_dir):
    return subprocess.run([os.path.join(bin_dir, "clusterd"), "--version"], capture_output=True, text=True, check=True).stdout.split()[1]


def package_version(name):
    """Of Debian's package, without its epoch and revision; None: not installed."""
    told = subprocess.run(["dpkg-query", "-W", "-f=${db:Status-Status} ${Version}", name], capture_output=True, text=True).stdout.split()
    return re.sub(r"^\d+:|[-+].*$", "", told[1]) if told[:1] == ["installed"] else None


if __name__ == "__main__":
    wait_and_tell(int(sys.argv[1]))
