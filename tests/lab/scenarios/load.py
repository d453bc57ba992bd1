"""A machine that is starved, or has thousands of resources: the scenarios that nothing else may run beside."""
import os
import shutil
import signal
import subprocess
import sys

from many import apply_file, started, wait_online, write_file
from runner import scenario
from tools import Skip, dies_with_us, environment, real_time, wait_for

# No load delays a process of the highest real-time priority, so a gap means that a hypervisor has paused the whole machine.
PAUSE_WATCH = """import os, sys, time
os.sched_setaffinity(0, {int(sys.argv[1])})
last = time.monotonic()
while True:
    time.sleep(0.01)
    previous, last = last, time.monotonic()
    if last - previous > 0.2:
        open(sys.argv[2], "w").close()
"""


class Load:
    """Processes that take all they can of CPU and disk; they end with the block."""

    def __init__(self, run):
        self.run, self.started = run, []

    def __enter__(self):
        self.pause_mark = os.path.join(self.run.lab.base, "machine-paused")
        for cpu in os.sched_getaffinity(0) if real_time() else ():
            self.start(["chrt", "--fifo", "99", sys.executable, "-c", PAUSE_WATCH, str(cpu), self.pause_mark])
        for _ in range(4):
            self.start(["sh", "-c", "while :; do :; done"])
        self.file = os.path.join(self.run.lab.base, "load.dat")
        if shutil.which("fio", path="/usr/bin:/usr/local/bin"):
            self.start(["fio", "--name=load", f"--filename={self.file}", "--size=256m", "--rw=randrw", "--bs=16k", "--ioengine=psync", "--numjobs=4", "--thread",
                        "--fsync=8", "--time_based", "--runtime=86400", "--group_reporting"])
        else:
            raise Skip("fio (sudo packaging/install-deps)")
        return self

    def start(self, arguments):
        # Not before others, as the lab is: ordinary programs of the machine.
        self.started.append(subprocess.Popen(arguments, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, env=environment(),
                                             preexec_fn=lambda: (dies_with_us(), os.setpriority(os.PRIO_PROCESS, 0, 0)), cwd=self.run.lab.base,
                                             start_new_session=True))

    def machine_paused(self):
        return os.path.exists(self.pause_mark)

    def all_run(self):
        return all(each.poll() is None for each in self.started)

    def __exit__(self, *_):
        for each in self.started:
            try:
                os.killpg(each.pid, signal.SIGKILL)
            except ProcessLookupError:
                pass
            each.wait()
        if os.path.exists(self.file):
            os.unlink(self.file)


@scenario(fresh=True)
def starved(run):
    """Four CPU hogs on the machine's cores and its disk busy with fio (--minutes; 20 s without it): a node that is starved isn't dead.
    No failover, no change of the pair, the group stays where it is. Told is the least that was left of a permit."""
    run.start_both()
    before = run.view(run.alpha)
    seconds = run.minutes * 60 if run.minutes else 20
    with run.watching(interval_ms=20, timeout_ms=5000) as probe, Load(run) as load:
        def looks():
            if not load.all_run():
                raise RuntimeError("a part of the load has ended: this shows nothing")
            return all(run.permit(node) == "joined" for node in (run.alpha, run.beta)) or load.machine_paused()
        probe.hold(seconds, looks)
    run.settled("alpha")
    after = run.view(run.alpha)
    run.notes["machine_paused"] = load.machine_paused()
    run.expect(before["term"] == after["term"] or load.machine_paused(), f"the pair has parted: term {before['term']} became {after['term']}")
    for node in (run.alpha, run.beta):
        timing = node.timing()
        run.numbers[f"{node.name}_margin_ms"] = timing["worst_margin_ms"]
        run.numbers[f"{node.name}_fsync_max_ms"] = round((timing["fsync_max_us"] or 0) / 1000, 1)
        run.notes[f"{node.name}_warnings"] = run.view(node).get("warnings", [])
    run.step(", ".join(f"{name} {value}" for name, value in run.numbers.items()) + f"; warnings {run.notes}")
    run.judge(probe, only_by="alpha")


@scenario(fresh=True, timing="wan")
def ten_thousand_resources(run):
    """They are added, drained to the other node and dropped again, each time all at once: seconds of work for a worker, whose real-time threads the kernel
    kills after 200 ms without a pause. Both workers live through it; one that is replaced in between knows the configurations of before."""
    run.start_both()
    both, count = (run.alpha, run.beta), 9998
    workers = [node.the("clusterd-worker").pid for node in both]
    write_file(run.alpha, count, timing="wan")
    apply_file(run.alpha)
    wait_online(run, run.alpha, count)
    run.expect(workers == [node.the("clusterd-worker").pid for node in both], "a worker has died of the new ones")
    run.alpha.reload()
    wait_for("a new worker", lambda: run.alpha.the("clusterd-worker").pid != workers[0], limit=60)
    workers[0] = run.alpha.the("clusterd-worker").pid
    wait_for("it to know revision 1", lambda: run.alpha.ctl("show", "config", "--revision", "1").stdout.count("<dummy") == count, limit=60, every=0.5)
    wait_online(run, run.alpha, count)
    run.settled("alpha")
    run.alpha.ctl("pause", "alpha", "--drain", check=True, timeout=300)
    wait_online(run, run.beta, count)
    run.expect(not started(run.alpha), "some are left on alpha")
    write_file(run.beta, 0, timing="wan")
    apply_file(run.beta)
    run.expect(not started(run.beta), "some are left on beta")
    run.alpha.ctl("resume", "alpha", check=True)
    run.settled("beta")
    run.expect(workers == [node.the("clusterd-worker").pid for node in both], "a worker has died")
