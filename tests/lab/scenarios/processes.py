"""Our own processes and the service's: killed, frozen, stopped, restarted; and what they cost."""
import contextlib
import os
import signal

import config
from runner import PERMIT_MS, scenario
from tools import boot_ms, wait_for

FROZEN_MS = 10_000


@scenario()
def idle_cost(run):
    """What clusterd costs a node while nothing happens: CPU time and memory of all its processes, the service's not counted."""
    run.start_both()

    def cpu_ms(node):
        total = 0
        for each in node.ours():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError), open(f"/proc/{each.pid}/stat", "rb") as file:
                fields = file.read().rsplit(b")", 1)[1].split()
                total += (int(fields[11]) + int(fields[12])) * 1000 / os.sysconf("SC_CLK_TCK")
        return total

    def memory_kib(node):
        total = 0
        for each in node.ours():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError), open(f"/proc/{each.pid}/smaps_rollup") as file:
                total += sum(int(line.split()[1]) for line in file if line.startswith("Pss:"))
        return total

    seconds = 10
    before = {node.name: cpu_ms(node) for node in (run.alpha, run.beta)}
    with run.watching(interval_ms=100) as probe:
        probe.hold(seconds)
        for node in (run.alpha, run.beta):
            share, memory = (cpu_ms(node) - before[node.name]) / seconds / 10, memory_kib(node)
            run.numbers[f"{node.name}_cpu_percent"], run.numbers[f"{node.name}_memory_mib"] = round(share, 2), round(memory / 1024, 1)
            run.step(f"{node.name}: {share:.2f} % of one core, {memory / 1024:.1f} MiB in {len(node.ours())} processes")
            run.expect(share < 10, f"{node.name}: {share:.1f} % of one core while idle, less than 10 is allowed")
            run.expect(memory < 200 * 1024, f"{node.name}: {memory} KiB while idle, less than 200 MiB is allowed")
        run.judge(probe, lost=0, only_by="alpha")


@scenario()
def frozen_active_node(run):
    """SIGSTOP of everything of ours on the active node for 10 s: the other takes over, the kernel silences the frozen node at permit
    end, and after SIGCONT it stops what it still had before anything else."""
    run.start_both()
    with run.watching() as probe:
        when = run.alpha.freeze()
        probe.wait_served(by="beta", since=when)
        run.expect(run.alpha.runs_service(), "what a frozen node had was to be still there (else this shows nothing)")
        probe.hold(max(0.0, (when + FROZEN_MS - boot_ms()) / 1000))
        thawed = run.alpha.thaw()
        wait_for("alpha to stop what it still had", run.alpha.runs_nothing, limit=10)
        run.numbers["stopped_after_thaw_ms"] = round(boot_ms() - thawed)
        run.settled("beta")
        run.judge(probe, blackout_below=3 * PERMIT_MS)
        run.silent_from(probe, run.alpha, when)


@scenario(**config.PATIENT)
def worker_killed(run):
    """kill -9 of the worker: the next one goes on as the same incarnation, and no request is lost."""
    run.start_both()

    def incarnation():
        return next(node["incarnation"] for node in run.view(run.alpha)["nodes"] if node["name"] == "alpha")
    before = incarnation()
    with run.watching() as probe:
        for _ in range(3):
            old = run.alpha.kill_worker()
            wait_for("a new worker", lambda: run.alpha.the("clusterd-worker").pid != old.pid)
            run.settled("alpha")
        probe.hold(config.PATIENT_PERMIT_S + 1)
        run.expect(incarnation() == before, "the new worker has another incarnation")
        run.judge(probe, lost=0, only_by="alpha")


@scenario(disk="loop", **config.PATIENT)
def worker_replaced_while_the_disk_hangs(run):
    """The quorum disk hangs so that who waits for it can't be killed. Each node's worker is killed, then replaced by a reload: the next one is joined at once, no request
    is lost, and the disk is used again when it answers."""
    run.start_both()

    def quorum(*states):
        return all(run.view(node)["quorum"]["state"] in states for node in (run.alpha, run.beta))
    with run.watching() as probe:
        run.lab.disk("both", "hang")
        wait_for("the hang to be noticed", lambda: quorum("slow", "failed"), limit=30)
        for node in (run.alpha, run.beta):
            for replace in (node.kill_worker, node.reload):
                old = node.the("clusterd-worker")
                replace()
                wait_for(f"another worker on {node.name}", lambda: any(each.pid != old.pid for each in node.processes("clusterd-worker")), limit=20)
                wait_for("both to be joined", lambda: "joined" == run.permit(run.alpha) == run.permit(run.beta), limit=20)
        probe.hold(config.PATIENT_PERMIT_S + 1)
        run.lab.heal()
        wait_for("the disk to be used again", lambda: quorum("ok"), limit=60)
        run.settled("alpha")
        run.judge(probe, lost=0, only_by="alpha")


@scenario(disk="loop", **config.PATIENT)
def stopped_while_the_disk_hangs(run):
    """SIGTERM to the standby while the quorum disk hangs: it leaves and ends, and starts again, though the disk still hangs."""
    run.start_both()
    with run.watching() as probe:
        run.lab.disk("both", "hang")
        wait_for("the hang to be noticed", lambda: run.view(run.beta)["quorum"]["state"] in ("slow", "failed"), limit=30)
        os.kill(run.beta.the("clusterd").pid, signal.SIGTERM)
        wait_for("beta's clusterd to end", lambda: not run.beta.processes("clusterd", "clusterd-worker", "cluster-agent"), limit=60)
        wait_for("alpha to go on as the only vote", lambda: run.permit(run.alpha) == "alone", limit=30)
        run.beta.start()
        wait_for("both to be joined", lambda: "joined" == run.permit(run.alpha) == run.permit(run.beta), limit=30)
        run.lab.heal()
        run.settled("alpha")
        run.judge(probe, lost=0, only_by="alpha")


@scenario()
def guard_and_worker_killed(run):
    """kill -9 of guard and worker: the other node takes over, the address is silent at permit end; started again, the node sweeps what
    was left before it joins."""
    run.start_both()
    with run.watching() as probe:
        when = run.alpha.kill_guard_and_worker()
        probe.wait_served(by="beta", since=when)
        wait_for("alpha's hosts to end with their guard", lambda: not run.alpha.ours(), limit=10)
        run.alpha.start()
        wait_for("alpha to sweep what was left", run.alpha.runs_nothing, limit=10)
        run.settled("beta")
        run.judge(probe, blackout_below=3 * PERMIT_MS)
        run.silent_from(probe, run.alpha, when)


def restarted_in_place(run, kill, begun=False):
    if not begun:
        run.start_both()
    with run.watching() as probe:
        old = run.alpha.the("nginx").pid
        kill()
        # Until then, the status may be the old one, and an orphaned worker of nginx looks like a new master.
        wait_for("the restart", lambda: any(each["restarts_in_window"] for each in run.web(run.alpha)["resources"]))
        wait_for("another nginx", lambda: run.alpha.the("nginx").pid != old)
        run.settled("alpha")
        server = next(each for each in run.web(run.alpha)["resources"] if each["name"] == "web-server")
        run.expect(server["restarts_in_window"] == 1, f"restarts in the window: {server['restarts_in_window']} instead of 1")
        probe.hold(0.5)
        # A check every second that must fail twice would take longer: its exit was noticed.
        run.judge(probe, blackout_below=900, only_by="alpha")


@scenario()
def service_killed(run):
    """kill -9 of nginx: back on the same node without waiting for a poll."""
    restarted_in_place(run, run.alpha.kill_service)


@scenario()
def service_master_killed(run):
    """kill -9 of nginx's master alone: its workers are ended, too, and it is back on the same node."""
    restarted_in_place(run, lambda: run.alpha.kill_service(only_master=True))


@scenario()
def service_killed_after_the_workers(run):
    """kill -9 of both nodes' workers, the leader's among them, and then of nginx: who goes on still starts again what fails."""
    run.start_both()
    for node in (run.alpha, run.beta):
        old = node.kill_worker()
        wait_for("a new worker", lambda: node.the("clusterd-worker").pid != old.pid)
        run.settled("alpha")
    restarted_in_place(run, run.alpha.kill_service, begun=True)  # not one command in between: it would be a decision


@scenario()
def active_stopped(run):
    """SIGTERM to the active node's clusterd: the group moves away, exit 0, nothing is left behind."""
    run.start_both()
    with run.watching() as probe:
        when = boot_ms()
        status = run.alpha.terminate()
        run.expect(status == 0, f"clusterd ended with {status} instead of 0")
        run.expect(run.alpha.runs_nothing(), "clusterd ended and left something running")
        probe.wait_served(by="beta", since=when)
        run.judge(probe, blackout_below=3 * PERMIT_MS)
    run.alpha.start()
    run.settled("beta")


@scenario()
def standby_restarted(run):
    """SIGTERM to the standby's clusterd, and a start: no lost request."""
    run.start_both()
    with run.watching() as probe:
        status = run.beta.terminate()
        run.expect(status == 0, f"clusterd ended with {status} instead of 0")
        run.beta.start()
        run.settled("alpha")
        run.judge(probe, lost=0, only_by="alpha")


@scenario(**config.PATIENT)
def reloaded(run):
    """SIGHUP (reload, package upgrade) on the active node: a new worker, the same guard, no lost request."""
    run.start_both()
    with run.watching() as probe:
        guard, worker = run.alpha.the("clusterd").pid, run.alpha.the("clusterd-worker").pid
        run.alpha.reload()
        wait_for("a new worker", lambda: run.alpha.the("clusterd-worker").pid != worker)
        run.settled("alpha")
        run.expect(run.alpha.the("clusterd").pid == guard, "the guard has another pid")
        run.judge(probe, lost=0, only_by="alpha")


@scenario()
def maintenance_leaves_alone(run):
    """A group in maintenance: nginx killed stays down and nothing moves; status says so; with the maintenance over it is back here, and no
    failover was counted. A power cut is taken over from all the same, and ends it."""
    run.start_both()
    with run.watching() as probe:
        run.expect(run.beta.ctl("maintenance", "on", "web", "--for", "10min").returncode == 0, "maintenance on failed")
        wait_for("the owner to know of the maintenance", lambda: run.web(run.alpha)["maintenance"])
        os.kill(next(each.pid for each in run.alpha.processes("nginx") if config.is_master(each)), signal.SIGKILL)
        wait_for("the server to be seen failed", lambda: any(r["name"] == "web-server" and r["state"] != "online" for r in run.web(run.alpha)["resources"]), limit=30)
        told = run.alpha.ctl("status").stdout
        run.expect("is in maintenance until" in told and "maintenance off web" in told, f"status doesn't say it: {told}")
        wait_for("it to be looked at again and left alone", lambda: any("not restarted, because its group is in maintenance" in line for line in run.alpha.ctl("events").stdout.splitlines()), limit=30)
        run.expect(run.web(run.beta)["owner"] == "alpha" and not run.beta.runs_service(), "something moved")
        run.expect(run.beta.ctl("maintenance", "off", "web").returncode == 0, "maintenance off failed")
        run.settled("alpha")
        run.judge(probe, only_by="alpha")
    run.alpha.ctl("maintenance", "on", check=True)
    with run.watching() as probe:
        when = run.alpha.power_cut()
        probe.wait_served(by="beta", since=when)
        run.judge(probe)
    run.alpha.power_on()
    run.settled("beta")
    run.expect(not any(g["maintenance"] for g in run.view(run.beta)["groups"]), "it is in maintenance still")
