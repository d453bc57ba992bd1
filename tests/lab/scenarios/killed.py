"""All of clusterd is killed on a machine that keeps running, and `clusterd --clean-up` follows, as it does in the systemd unit.

The permit is a minute long, so a takeover within these scenarios cannot be due to its expiry."""
import signal

import config
from node import WITH_CLEAN_UP
from runner import scenario
from tools import signal_process, wait_for


def log_of(node):
    with open(node.log, errors="replace") as log:
        return log.read()


def start_as_units(run):
    for node in (run.alpha, run.beta):
        node.start(under=WITH_CLEAN_UP)
    run.lab.running = True
    return run.node(run.settled())


def kill_clusterd(node):
    """Returns the last line of the clean-up."""
    before = len(log_of(node))
    for process in sorted(node.ours(), key=lambda each: each.name != "clusterd"):
        signal_process(process.pid, signal.SIGKILL)
    node.daemon.wait(timeout=60)
    return "".join(line for line in log_of(node)[before:].splitlines() if f"{node.name}-clean-up" in line)


@scenario(fresh=True, permit="1min")
def killed_owner_hands_over_at_once(run):
    """The clean-up stops nginx, removes the address and writes the stop mark. The peer takes over long before the permit expires."""
    owner = start_as_units(run)
    standby = run.beta if owner is run.alpha else run.alpha
    with run.watching() as probe:
        said = kill_clusterd(owner)
        run.step(said)
        run.expect("has recorded that on the quorum disk" in said, f"the clean-up said: {said}")
        run.expect(owner.runs_nothing(), f"the clean-up has left {owner.process_listing()} and {owner.addresses()}")
        allowed = owner.run(["nft", "list", "set", "inet", f"clusterd_{config.NODES.index(owner.name)}", "allowed4"]).stdout
        run.expect(config.ADDRESS not in allowed, f"the gate is still open: {allowed}")
        probe.wait_served(by=standby.name, limit=40)
        run.judge(probe)
    events = standby.ctl("events", check=True).stdout
    run.expect("had already stopped the group" in events, f"the standby gives another reason for the takeover:\n{events}")
    owner.start(under=WITH_CLEAN_UP)
    run.settled(standby.name)


@scenario(fresh=True, permit="1min")
def killed_owner_in_doubt_writes_no_mark(run):
    """A group is in maintenance, so the clean-up cannot know what runs. It says so, and the peer does not take over early."""
    owner = start_as_units(run)
    standby = run.beta if owner is run.alpha else run.alpha
    owner.ctl("maintenance", "on", "web", check=True)
    wait_for("the owner to know of the maintenance", lambda: "maintenance" in owner.ctl("status", check=True).stdout)
    said = kill_clusterd(owner)
    run.step(said)
    run.expect("must wait for the permit to expire" in said and "maintenance" in said, f"the clean-up said: {said}")
    run.expect(not standby.has_address(), "the standby has taken over")
    owner.start(under=WITH_CLEAN_UP)
    wait_for("the nodes to join", lambda: run.permit(owner) == "joined", limit=90)
    owner.ctl("maintenance", "off", "web", check=True)
    run.settled()


@scenario(fresh=True)
def clean_stop_needs_no_farewell(run):
    """After a clean stop, the clean-up has nothing to tell the peer."""
    owner = start_as_units(run)
    run.expect(owner.terminate() == 0, "the clean-up failed")
    run.expect("-clean-up" not in log_of(owner), "the clean-up acted after a clean stop")
    owner.start(under=WITH_CLEAN_UP)
    run.settled()
