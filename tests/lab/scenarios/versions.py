"""Upgrades of one node at a time: for a while the two nodes run different versions of clusterd, which may or may not understand each other.
`worker_to_come`, built with the tests, is this worker with heartbeats and a sync channel of another format."""
import os

from runner import PERMIT_MS, scenario
from scenarios.hostile import complains
from tools import Skip, wait_for


def worker_to_come(run):
    """Programs of a version whose heartbeats and sync channel have another format."""
    folder = os.path.join(run.lab.bin_dir, "to_come")
    if not os.access(os.path.join(folder, "clusterd-worker"), os.X_OK):
        raise Skip(f"{folder}/clusterd-worker (build the target worker_to_come)")
    return folder, run.lab.bin_dir


def upgrade(run, node, *folders):
    """As a package does it: other programs under the same names, then a reload. A new worker under the same guard."""
    guard, worker = node.the("clusterd").pid, node.the("clusterd-worker").pid
    node.install(*folders)
    node.reload()
    wait_for(f"{node.name}'s new worker", lambda: node.processes("clusterd-worker") and node.the("clusterd-worker").pid != worker and node.status())
    run.expect(node.the("clusterd").pid == guard, f"the guard of {node.name} has another pid")


def start_on_programs_of_their_own(run, *folders):
    for node in (run.alpha, run.beta):
        node.install(*folders)
    run.start_both()


def apart(run):
    """The standby has the version to come: both say what is wrong and what to do; the active node goes on by the disk, the other has no permit."""
    upgrade(run, run.beta, *worker_to_come(run))
    complains(run, run.alpha, "a heartbeat of version 99, this program knows version", "install the same clusterd on both nodes")
    complains(run, run.beta, "this program knows version 99", "install the same clusterd on both nodes")
    wait_for("alpha to hold the quorum disk", lambda: run.permit(run.alpha) == "alone")
    wait_for("beta's permit of before to be over", lambda: run.permit(run.beta) == "none", limit=10)
    run.expect(run.beta.runs_nothing(), "beta, which hears nobody and has no quorum disk, runs something")


@scenario(fresh=True)
def upgraded_to_another_format(run):
    """One node is upgraded to a version that the other one doesn't understand: both say so and what to do, the service goes on, and nobody runs
    anything twice. The other one upgraded as well, they are a pair again. Not a request is lost."""
    start_on_programs_of_their_own(run, run.lab.bin_dir)
    with run.watching() as probe:
        apart(run)
        refused = run.alpha.ctl("move", "web", "--to", "beta")
        run.expect(refused.returncode == 5, f"a move to a node that isn't heard: exit {refused.returncode} instead of 5: {refused.stderr}")
        probe.hold(2 * PERMIT_MS / 1000)
        upgrade(run, run.alpha, *worker_to_come(run))
        run.settled("alpha")
        run.judge(probe, lost=0, only_by="alpha")


@scenario(fresh=True)
def lost_between_two_formats(run):
    """The active node loses its power while the other one has a version that it doesn't understand: the quorum disk is enough to take over. The
    node comes back with its old version and runs nothing; upgraded, it joins."""
    start_on_programs_of_their_own(run, run.lab.bin_dir)
    with run.watching() as probe:
        apart(run)
        when = run.alpha.power_cut()
        probe.wait_served(by="beta", since=when)
        run.alpha.power_on()
        complains(run, run.alpha, "install the same clusterd on both nodes")
        probe.hold(2 * PERMIT_MS / 1000, run.alpha.runs_nothing)
        upgrade(run, run.alpha, *worker_to_come(run))
        run.settled("beta")
        run.judge(probe, blackout_below=3 * PERMIT_MS)
        run.silent_from(probe, run.alpha, when)


@scenario(fresh=True, older=True)
def upgraded_from_an_older_build(run):
    """A running pair of an older build is upgraded, one node after the other. Between the two upgrades the nodes are a pair as ever: groups move
    there and back by either one's word. No request is lost but in the moves."""
    start_on_programs_of_their_own(run, run.older)
    with run.watching() as probe:
        upgrade(run, run.beta, run.lab.bin_dir)
        run.settled("alpha")
        probe.hold(2 * PERMIT_MS / 1000)
        run.judge(probe, lost=0, only_by="alpha")
    with run.watching() as probe:
        for by, to in ((run.alpha, run.beta), (run.beta, run.alpha)):
            moved = by.ctl("move", "web", "--to", to.name, timeout=60)
            run.expect(moved.returncode == 0, f"a move to {to.name}, ordered on {by.name}: exit {moved.returncode}: {moved.stderr}")
            run.settled(to.name)
        run.judge(probe, blackout_below=2 * PERMIT_MS)
    run.lab.baseline = None  # another build may have other files open
    with run.watching() as probe:
        upgrade(run, run.alpha, run.lab.bin_dir)
        run.settled("alpha")
        probe.hold(2 * PERMIT_MS / 1000)
        run.judge(probe, lost=0, only_by="alpha")


@scenario(fresh=True, older=True)
def lost_between_two_builds(run):
    """Each node in turn loses its power while one has an older build: either takes over what the other decided, and they join again."""
    start_on_programs_of_their_own(run, run.older)
    upgrade(run, run.beta, run.lab.bin_dir)
    run.settled("alpha")
    with run.watching() as probe:
        for lost, left in ((run.alpha, run.beta), (run.beta, run.alpha)):
            when = lost.power_cut()
            probe.wait_served(by=left.name, since=when)
            lost.power_on()
            run.settled(left.name)
        run.judge(probe, blackout_below=3 * PERMIT_MS)
    run.lab.baseline = None
    upgrade(run, run.alpha, run.lab.bin_dir)
    run.settled("alpha")
