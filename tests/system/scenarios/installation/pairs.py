"""`clusterctl setup` with each third vote: one command, a second run that changes nothing, a link cut and a power cut. Also the
questions on a terminal, and `clusterctl join`."""
import json
import os
import re
import time

import pytest

from harness import votes
from harness.network import CLIENT, ROUTER, SERVICE, THIRD, link_cut
from harness.output import say, show
from harness.probe import Probe, expect
from harness.redfish import PASSWORD
from harness.setup_steps import BASIC, CUT_OFF, FAILED_START, QUICK, TIMING, enter, start_again, unchanged
from harness.terminal import Terminal
from harness.votes import QUORUM
from tools import LabError, run, wait_for

pytestmark = pytest.mark.usefixtures("site")


def settled_owner(pair):
    def look():
        owners = set()
        for node in pair.both:
            status = node.status() or {"nodes": []}
            if [each["state"] for each in status["nodes"]] != ["up", "up"] or status["groups"][0]["state"] != "online":
                raise LabError(f"{node.name} reports {status}")
            owners.add(status["groups"][0]["owner"])
        holders = {node.name for node in pair.both if f"{SERVICE}/" in node.run(["ip", "-br", "address"]).stdout}
        return len(owners) == 1 and holders == owners and owners.pop()
    return wait_for("both nodes to be up, with one owner", look, limit=120, every=0.5)


def set_up(pair):
    command = [*QUICK, *votes.prepare(pair)]
    with unchanged(pair):
        expect("</cluster>" in enter(pair.alpha, [*command, "--dry-run"]), "the configuration", "none")
    began = time.monotonic()
    with pair.expecting(*CUT_OFF):
        done = pair.alpha.run([*command, "--json"], check=False, timeout=400)
    seconds = time.monotonic() - began
    expect(done.returncode == 0, "setup to succeed", done.stdout + done.stderr)
    result = json.loads(done.stdout)
    expect(result["changed"] and result["test"]["client_ms"] >= 0, "a change and a measured test", result)
    say(f"SETUP {result['third_vote']}: {seconds:.1f} s with the timing {TIMING}; test: {result['test']}")
    show("\n".join(result["warnings"]))
    expect("is not enabled" not in str(result["warnings"]), "no warning about a later step of setup", result["warnings"])
    expect(settled_owner(pair) == "alpha", "the group on alpha", "on beta")
    for node in pair.both:
        expect(node.systemctl("is-enabled", "nginx", check=False).stdout == "enabled\n", "nginx to be enabled", "disabled")
    processes = [node.pids("clusterd-worker", "nginx") for node in pair.both]
    configuration = pair.alpha.run(["clusterctl", "show", "config"]).stdout
    again = json.loads(pair.alpha.run([*command, "--json"]).stdout)
    expect(again["changed"] is False, "no change", again)
    expect(processes == [node.pids("clusterd-worker", "nginx") for node in pair.both], "the same processes", "others")
    expect(configuration == pair.alpha.run(["clusterctl", "show", "config"]).stdout, "the same configuration", "another")


def report(fault, probe):
    result = probe.stop()
    say(f"{fault}: {result['lost']} of {result['requests']} requests lost, blackout {result['blackout_ms']} ms, never two owners")


def alone_owner(pair):
    for node in pair.both:
        status = node.on() and node.status()
        if status and status["permit"]["source"] == "alone" and status["groups"][0]["state"] == "online":
            return status["groups"][0]["owner"] == node.name and node.name
    return None


def cut_link(pair):
    probe = Probe(pair, SERVICE)
    with link_cut(*pair.both), pair.expecting(*CUT_OFF):
        probe.wait_served(wait_for("one node to run the group alone", lambda: alone_owner(pair), limit=90, every=0.5))
        probe.watch(8)
    for node in pair.both:
        if not node.on():
            node.boot()
    settled_owner(pair)
    report("link cut", probe)


def unplug_owner(pair):
    owner = settled_owner(pair)
    probe = Probe(pair, SERVICE)
    with pair.expecting(*CUT_OFF):
        run(["ip", "link", "set", pair[owner].port, "down"])
        probe.wait_served(pair.other(owner))
        wait_for("the old owner to freeze or stop nginx", limit=60, every=0.5,
                 condition=lambda: not pair[owner].pids("nginx") or "groups-frozen" in str(pair[owner].status()))
    run(["ip", "link", "set", pair[owner].port, "up"])
    wait_for("the old owner to stop nginx", lambda: not pair[owner].pids("nginx"), limit=60, every=0.5)
    settled_owner(pair)
    report("cable of the owner unplugged", probe)


def cut_power(pair):
    owner = settled_owner(pair)
    probe = Probe(pair, SERVICE)
    pair[owner].power_cut()
    probe.wait_served(pair.other(owner), limit=90)
    pair[owner].boot()
    settled_owner(pair)
    report("power cut", probe)


def test_quorum_disk(pair):
    set_up(pair)
    show(pair.alpha.run(["clusterctl", "status"]).stdout)
    expect("different third vote" in enter(pair.alpha, [*QUICK, "--gateway", ROUTER, "--shares-data", "no"], 5),
           "a refusal", "none")
    from_beta = ["clusterctl", "setup", "--peer", "alpha", "--address", SERVICE, "--quorum-disk", QUORUM, "--yes"]
    expect("Nothing was changed" in enter(pair.beta, from_beta), "no change from the other node", "a change")
    cut_link(pair)
    cut_power(pair)


def test_second_cable(pair):
    """Setup finds a direct cable, so the group leaves a node that loses the clients' network. The peer is reached with sudo."""
    alpha, beta = pair.both
    run(f"ip link add direct netns {alpha.init[0]} type veth peer name cross netns {beta.init[0]}".split())
    for node, name in ((alpha, "direct"), (beta, "cross")):
        node.run(["ip", "-batch", "-"], input=f"address add fd50::{node.number}/64 dev {name} nodad\nlink set {name} up\n")
    beta.run(["sh", "-ec", "useradd -m -p '*' admin; cp -r /root/.ssh /home/admin; chown -R admin /home/admin"])
    beta.write("/etc/sudoers.d/admin", "admin ALL=NOPASSWD: ALL\n", 0o440)
    with pair.expecting(*CUT_OFF):
        output = enter(pair.alpha, [word.replace(beta.address, f"admin@{beta.address}") for word in QUICK] + votes.prepare(pair))
    expect("fd50::1 (direct) to fd50::2 (cross)" in output and "only one link" not in output, "two links", output)
    unplug_owner(pair)


@pytest.mark.pair(vote="witness", release="trixie", installed=("nginx",))
def test_witness(pair):
    set_up(pair)
    mode = os.stat(pair.beta.root + "/etc/clusterd/witness-header").st_mode & 0o777
    expect(mode == 0o600, "a secret header file", oct(mode))
    cut_link(pair)
    unplug_owner(pair)
    cut_power(pair)
    start_again(pair)
    with unchanged(pair):
        expect("--overwrite alpha-beta" in enter(pair.alpha, [*QUICK, "--witness", THIRD], 5), "a refusal with advice", "none")
    enter(pair.alpha, [*QUICK, "--witness", THIRD, "--overwrite", "alpha-beta", "--no-test"])


@pytest.mark.pair(vote="etcd")
def test_etcd(pair):
    vote = votes.prepare(pair)
    # The failed attempt must leave nothing in etcd that would make the next one fail.
    with unchanged(pair), pair.expecting(*FAILED_START):
        enter(pair.alpha, [*QUICK, *vote, "--service", "broken"], 1)
    set_up(pair)
    cut_link(pair)
    cut_power(pair)


@pytest.mark.pair(vote="fence")
def test_fence(pair):
    vote = votes.prepare(pair)
    pair.alpha.write("/root/password", "wrong\n")
    with unchanged(pair):
        expect("fence device of alpha" in enter(pair.alpha, [*QUICK, *vote], 1), "the step", "none")
    pair.alpha.write("/root/password", PASSWORD + "\n")
    set_up(pair)
    expect(not pair.controller.fenced, "setup to power nothing off", pair.controller.fenced)
    readable = pair.beta.run(["sh", "-c", "find /etc/clusterd -type f -perm /077 | xargs cat; journalctl"]).stdout
    expect(PASSWORD not in readable, "the password only in files with mode 0600", "it is readable")
    cut_link(pair)
    expect(pair.controller.fenced == ["beta"], "the owner to win the race", pair.controller.fenced)
    cut_power(pair)


@pytest.mark.pair(vote="gateway")
def test_gateway(pair):
    set_up(pair)
    # This vote allows two owners in this partition, so the client does not watch.
    with pair.expecting(*CUT_OFF, "two-owners", "taken-over-while-running"):
        with link_cut(*pair.both):
            wait_for("a node to run the group alone", lambda: alone_owner(pair), limit=90, every=0.5)
            run(["curl", "-sf", "--retry", "10", "--retry-all-errors", f"http://{SERVICE}/"])
        settled_owner(pair)
    unplug_owner(pair)
    cut_power(pair)
    start_again(pair)
    output = enter(pair.alpha, [*QUICK, "--gateway", ROUTER, "--shares-data", "yes"])
    expect("Manual failover only" in output and "test move" in output, "the weaker promise, and a move as the test", output)


@pytest.mark.pair(vote="fence")
def test_questions(pair):
    """A newcomer types `clusterctl setup`, makes mistakes, and says no the first time."""
    votes.prepare(pair)

    def until_the_vote():
        terminal = Terminal(pair.alpha, ["clusterctl", "setup", "--timing", TIMING])
        for question, answer in (("other machine", "beta; reboot"), ("other machine", "10.0.0.12"), ("Virtual IP", "10.0.1.100"),
                                 ("Virtual IP", SERVICE), (r"service .*\[nginx\]", "ngnix"), ("service", ""), ("Third vote", ""),
                                 ("Third vote", "6")):
            terminal.answer(question, answer)
        return terminal

    with unchanged(pair):
        terminal = until_the_vote()
        terminal.answer("Third vote", "fence")
        terminal.answer("Fence agent", "fence_redfish")
        for name in ("alpha", "beta"):
            terminal.answer("Parameters for " + name, f"ip={CLIENT} username=cluster ssl_insecure=1 systems_uri=/Systems/{name}")
            terminal.answer("Password", PASSWORD)
        for question, answer in ((r"port .*\[80\]", ""), ("Make these changes", "no")):
            terminal.answer(question, answer)
        expect("ecret" not in terminal.finish(1), "the password to stay hidden", "it is on the screen")
    terminal = until_the_vote()
    for question, answer in (("Third vote", "router"), ("share data", ""), ("share data", "no"),
                             ("port", ""), ("Make these changes", "yes")):
        terminal.answer(question, answer)
    with pair.expecting(*CUT_OFF):
        screen = terminal.finish(0)
    expect("WEAKER" in screen and "a client got no response for" in screen, "the promise and the measurement", screen)
    settled_owner(pair)


def test_join(pair):
    """Root has no ssh, so setup prints a join command."""
    pair.beta.systemctl("stop", "ssh")
    with unchanged(pair):
        expect("--join" in enter(pair.alpha, [*QUICK, "--quorum-disk", QUORUM], 1),
               "advice, and no wait without a terminal", "none")
    terminal = Terminal(pair.alpha, [*BASIC, "--quorum-disk", QUORUM, "--name", "shop", "--port", "80", "--timing", TIMING])
    command = terminal.wait(r"clusterctl join \S+ \S+(?=\n)").group().split()
    wrong = re.sub(r"[0-9a-f]", "0", command[-1])
    expect("did not accept the code" in enter(pair.beta, [*command[:-1], wrong], 5), "a wrong code to be refused", "accepted")
    joining = Terminal(pair.beta, command)
    terminal.answer("Make these changes", "yes")
    with pair.expecting(*CUT_OFF):
        terminal.finish(0)
    joining.finish(0)
    settled_owner(pair)
    enter(pair.beta, command, 1)


def test_paused_machine(pair):
    """The timing vm rides out a pause of 4 s. The pause here does not stop the node's clock."""
    began = time.monotonic()
    with pair.expecting(*CUT_OFF):
        output = enter(pair.alpha, [*BASIC, "--quorum-disk", QUORUM, "--yes", "--timing", "vm", "--finish-connections", "0s"])
    say(f"SETUP disk: {time.monotonic() - began:.1f} s with the timing vm")
    expect("a permit of 6s" in output and "test failover took" in output, "the timing vm", output)
    nginx = pair.alpha.pids("nginx")
    freezer = os.path.join(pair.alpha.payload(), "cgroup.freeze")
    probe = Probe(pair, SERVICE)
    for state, seconds in (("1", 4), ("0", 8)):
        with open(freezer, "w") as file:
            file.write(state)
        probe.watch(seconds)
    report("pause of 4 s", probe)
    expect(settled_owner(pair) == "alpha" and pair.alpha.pids("nginx") == nginx, "no failover and no restart", "one")
