"""A pair without a shared disk: its third vote is a web server on a third host (docs/reference/third-vote.md)."""
from runner import PERMIT_MS, scenario
from scenarios.links import goes_on_here
from scenarios.power import power_cut
from tools import LabError, boot_ms, wait_for


def quorum(run, node):
    return run.view(node)["quorum"]


def in_words(node):
    return node.ctl("status", check=True).stdout


def wait_until_said(node, *phrases):
    def look():
        said = in_words(node)
        if not all(phrase in said for phrase in phrases):
            raise LabError(f"it says {said}")
        return True
    wait_for(f"{node.name} to say {phrases}", look, every=0.1)


@scenario(disk="witness")
def witness_link_cut(run):
    """Both links between the nodes cut, the witness healthy: the active node goes on without a lost request, the other has no permit and runs nothing."""
    goes_on_here(run, run.lab.cut, wait=lambda: run.permit(run.alpha) == "alone" and run.permit(run.beta) == "none")


@scenario(disk="witness")
def witness_power_cut(run):
    """The active node loses power: the other one wins the witness and serves after about P; the node that comes back joins and runs nothing."""
    power_cut(run)


@scenario(disk="witness")
def witness_down(run):
    """The witness is down while both nodes are well: nothing happens, and status says so. Then the active node is lost, too: the other one runs nothing and
    says what it lacks. With the witness back, it takes over."""
    run.start_both()
    with run.watching() as probe:
        run.lab.witness.stop()
        for node in (run.alpha, run.beta):
            wait_for(f"{node.name} to see it", lambda: quorum(run, node)["state"] == "failed")
            wait_until_said(node, "can't be used", "the loss of a node or of all links stops all groups")
        probe.hold(2 * PERMIT_MS / 1000)
        run.judge(probe, lost=0, only_by="alpha")
    with run.watching() as probe:
        run.alpha.power_cut()
        probe.wait_silent()
        wait_for("beta to have no permit", lambda: run.permit(run.beta) == "none")
        probe.hold(2 * PERMIT_MS / 1000, run.beta.runs_nothing)
        said = in_words(run.beta)
        run.expect("has no permit to run resources and runs nothing" in said, f"beta says {said}")
        when = boot_ms()
        run.lab.witness.start()
        probe.wait_served(by="beta", since=when)
        run.judge(probe)
    run.alpha.power_on()
    run.settled("beta")


@scenario(disk="witness")
def witness_hangs(run):
    """The witness takes connections and never answers: with healthy links nothing happens. With the links cut the node that went on by its word stops in time, and
    goes on when it answers again."""
    run.start_both()
    with run.watching() as probe:
        run.lab.witness.hang()
        wait_for("alpha to see it", lambda: quorum(run, run.alpha)["state"] == "failed")
        probe.hold(PERMIT_MS / 1000)
        run.lab.witness.hang(False)
        for node in (run.alpha, run.beta):
            wait_for(f"{node.name} to see it again", lambda: quorum(run, node)["state"] in ("ok", "slow"))
        run.judge(probe, lost=0, only_by="alpha")
    with run.watching() as probe:
        run.lab.cut()
        wait_for("alpha to go on alone", lambda: run.permit(run.alpha) == "alone")
        run.lab.witness.hang()
        probe.wait_silent()
        wait_for("alpha to have no permit", lambda: run.permit(run.alpha) == "none")
        wait_for("alpha to run nothing", run.alpha.serves_nothing)
        run.lab.witness.hang(False)
        probe.wait_served()
        run.lab.heal()
        run.settled()
        run.judge(probe)
