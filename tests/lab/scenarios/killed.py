"""All of clusterd is killed on a machine that keeps running, and `clusterd --clean-up` follows, as it does in the systemd unit.

Where the permit is a minute long, a takeover within the scenario cannot be due to its expiry."""
import signal

import config
from node import WITH_CLEAN_UP
from runner import scenario
from tools import signal_process, wait_for

ESCAPING_GROUP = '  <group name="batch"><process name="batch-job" command="/bin/sh /run/lab/batch.sh"/></group>\n'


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


def hands_over_at_once(run):
    owner = start_as_units(run)
    standby = run.beta if owner is run.alpha else run.alpha
    with run.watching() as probe:
        said = kill_clusterd(owner)
        run.step(said)
        run.expect("has recorded that on the third vote" in said, f"the clean-up said: {said}")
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
def killed_owner_hands_over_at_once(run):
    """The clean-up stops nginx, removes the address and writes the stop mark. The peer takes over before the permit expires."""
    hands_over_at_once(run)


@scenario(fresh=True, disk="witness", permit="1min")
def killed_owner_hands_over_through_a_witness(run):
    """The same with a web server as the witness."""
    hands_over_at_once(run)


@scenario(fresh=True, older=True, permit="1min")
def killed_beside_an_older_build(run):
    """The same with a standby that runs an older build, which knows nothing of the clean-up."""
    run.beta.install(run.older)
    run.alpha.install(run.lab.bin_dir)
    run.alpha.start(under=WITH_CLEAN_UP)
    run.beta.start()
    run.lab.running = True
    run.settled("alpha")
    with run.watching() as probe:
        kill_clusterd(run.alpha)
        probe.wait_served(by="beta", limit=40)
        run.judge(probe)
    run.alpha.start()
    run.settled("beta")
    run.lab.baseline = None  # Another build may have other files open.


@scenario(fresh=True, permit="1min")
def killed_owner_in_doubt_writes_no_mark(run):
    """A group is in maintenance, so the clean-up cannot know what runs. It says so, and the peer does not take over early."""
    owner = start_as_units(run)
    standby = run.beta if owner is run.alpha else run.alpha
    owner.ctl("maintenance", "on", "web", check=True)
    wait_for("the owner to know of the maintenance", lambda: "maintenance" in owner.ctl("status", check=True).stdout)
    said = kill_clusterd(owner)
    run.step(said)
    run.expect("cannot let the other node take over early" in said and "maintenance" in said, f"the clean-up said: {said}")
    run.expect(not standby.has_address(), "the standby has taken over")
    owner.start(under=WITH_CLEAN_UP)
    wait_for("the nodes to join", lambda: run.permit(owner) == "joined", limit=90)
    owner.ctl("maintenance", "off", "web", check=True)
    run.settled()


@scenario(fresh=True, extra=ESCAPING_GROUP, **config.PATIENT)
def killed_owner_ends_what_left_its_cgroup(run):
    """A resource's child has left the cgroup and has cleared its environment, as under `su -`. The clean-up still kills it."""
    def escaped():
        return [(node, each) for node in (run.alpha, run.beta) for each in node.processes("sleep") if "86399" in each.arguments]
    for node in (run.alpha, run.beta):
        with open(f"{node.directory}/batch.sh", "w") as script:
            script.write("env -i /bin/sleep 86399 &\nwait\n")
    start_as_units(run)
    node, child = wait_for("the child to run", escaped)[0]
    with open(f"{node.cgroup}/cgroup.procs", "w") as cgroup:
        cgroup.write(str(child.pid))
    kill_clusterd(node)
    run.expect(child.pid not in [each.pid for _, each in escaped()], "the child has survived the clean-up")
    node.start(under=WITH_CLEAN_UP)
    run.settled()
    node.ctl("offline", "batch", check=True)


@scenario(fresh=True)
def clean_stop_needs_no_farewell(run):
    """After a clean stop, the clean-up has nothing to tell the peer."""
    owner = start_as_units(run)
    run.expect(owner.terminate() == 0, "the clean-up failed")
    run.expect("-clean-up" not in log_of(owner), "the clean-up acted after a clean stop")
    owner.start(under=WITH_CLEAN_UP)
    run.settled()
