"""Machines without power, and starts from cold."""
from runner import PERMIT_MS, scenario
from tools import boot_ms, wait_for


@scenario()
def power_cut(run):
    """The active node loses power: the other serves after about P; the node that comes back joins and runs nothing."""
    run.start_both()
    with run.watching() as probe:
        when = run.alpha.power_cut()
        probe.wait_served(by="beta", since=when)
        probe.hold(1)
        run.judge(probe, blackout_below=3 * PERMIT_MS)
    run.alpha.power_on()
    run.settled("beta")
    run.expect(run.alpha.runs_nothing(), "alpha came back and runs the group, too")


@scenario()
def power_cut_there_and_back(run):
    """The group survives a power cut of each node in turn."""
    run.start_both()
    with run.watching() as probe:
        for down, up in ((run.alpha, run.beta), (run.beta, run.alpha)):
            when = down.power_cut()
            probe.wait_served(by=up.name, since=when)
            down.power_on()
            run.settled(up.name)
        run.judge(probe, blackout_below=3 * PERMIT_MS)


@scenario()
def power_cut_without_disk(run):
    """No disk and no peer: nothing runs. With the disk back, the survivor takes over."""
    run.start_both()
    with run.watching() as probe:
        run.lab.disk("beta", "eio")
        run.alpha.power_cut()
        probe.wait_silent()
        wait_for("beta to have no permit", lambda: run.permit(run.beta) == "none")
        probe.hold(3 * PERMIT_MS / 1000, run.beta.runs_nothing)
        when = boot_ms()
        run.lab.disk("beta", "ok")
        probe.wait_served(by="beta", since=when)
        run.judge(probe)
    run.alpha.power_on()
    run.settled("beta")


@scenario()
def quorum_forced(run):
    """Disk and peer are lost, and an operator forces the node that is left. What he orders then outlives that node: the disk learns it once it is back."""
    run.start_both()
    run.lab.disk("both", "eio")
    run.beta.power_cut()
    wait_for("alpha to have no permit", lambda: run.permit(run.alpha) == "none")
    forced = run.alpha.ctl("quorum", "force", input="alpha\n")
    run.expect(forced.returncode == 0, f"quorum force: {forced.stderr}")
    wait_for("web to be online by force", lambda: run.web(run.alpha)["state"] == "online")
    run.alpha.ctl("offline", "web", check=True)
    run.expect("quorum-forced" in str(run.view(run.alpha)), "status doesn't say that the node was forced")
    run.lab.disk("both", "ok")
    wait_for("status to say nothing of force any more", lambda: "quorum-forced" not in str(run.view(run.alpha)))
    run.alpha.power_cut()
    run.beta.power_on()
    wait_for("beta to go on alone", lambda: run.permit(run.beta) == "alone" and run.web(run.beta)["owner"] == "beta")
    wait_for("beta to probe its resources", lambda: run.web(run.beta)["state"] != "unknown")
    run.expect(run.web(run.beta)["state"] == "offline", "beta doesn't know what was ordered on the forced node")
    run.alpha.power_on()
    wait_for("both to be joined", lambda: "joined" == run.permit(run.alpha) == run.permit(run.beta), limit=60)
    run.beta.ctl("online", "web", check=True)
    run.settled("beta")


@scenario(ipv6=True)
def power_cut_ipv6(run):
    """The same for an IPv6 address: its neighbours learn where it is now."""
    from config import ADDRESS6
    run.start_both()
    with run.watching(address=ADDRESS6) as probe:
        when = run.alpha.power_cut()
        probe.wait_served(by="beta", since=when)
        probe.hold(1)
        run.judge(probe, blackout_below=3 * PERMIT_MS)
    run.alpha.power_on()
    run.settled("beta")


@scenario()
def cold_start_of_both(run):
    """Both nodes start for the first time: the group comes online on the preferred one, unless that came only after the other was alone already."""
    with run.client.probe() as probe:
        began = boot_ms()
        for node in (run.beta, run.alpha):
            node.start(wait=False)
        served = probe.wait_served()
        run.numbers["start_ms"] = round(served["ms"] - began)
        owner = run.settled()
        run.expect(owner == "alpha" or "beta is running without the other node" in run.beta.ctl("events", check=True).stdout, "both came together, and the group isn't on the preferred node")
        run.judge(probe, only_by=owner)
    run.alpha.ctl("move", "web", "--to", "alpha", timeout=60, check=True)  # the next scenario goes on from here


@scenario()
def cold_start_of_one(run):
    """Both lost power and one comes back: it serves alone, with the disk; the other joins it without a lost request."""
    run.start_both()
    with run.client.probe() as probe:
        run.alpha.power_cut()
        run.beta.power_cut()
        when = boot_ms()
        run.beta.power_on()
        served = probe.wait_served(by="beta", since=when)
        run.numbers["start_ms"] = round(served["ms"] - when)
        run.judge(probe)
    with run.watching() as probe:
        run.alpha.power_on()
        run.settled("beta")
        run.judge(probe, lost=0, only_by="beta")
