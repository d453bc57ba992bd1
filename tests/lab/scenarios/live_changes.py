"""`clusterctl apply` changes the timing, the links and the third vote of a running pair, and a client loses no request."""
import json
import os

import config
from runner import scenario
from scenarios.configurations import apply, write
from scenarios.networks import events
from scenarios.versions import start_on_programs_of_their_own, upgrade
from tools import wait_for

LINK, PUBLIC = config.HEARTBEAT_NET, config.SERVICE_NET
BOTH_LINKS = [(f"{LINK}.1", f"{LINK}.2"), (f"{PUBLIC}.1", f"{PUBLIC}.2")]
# These timings tolerate long delays, so that a busy machine loses no request. An address has a lifetime from a permit of 1.5 s on.
STEADY = 'heartbeat="100ms" suspect="1200ms" permit="3s" kill="300ms"'
SHORT = 'heartbeat="50ms" suspect="600ms" permit="1400ms" kill="150ms"'
LONG = 'heartbeat="700ms" suspect="2100ms" permit="6s" kill="1500ms"'


def xml(timing=STEADY, links=None, quorum="/run/quorum"):
    text = config.cluster_xml(quorum=quorum, health=False).replace('profile="default"', timing)
    for node, old in enumerate(zip(*BOTH_LINKS)):
        before = " ".join(f'<link address="{address}"/>' for address in old)
        text = text.replace(before, " ".join(f'<link address="{link[node]}"/>' for link in links or BOTH_LINKS))
    return text


def start(run):
    run.lab.write_config(xml())
    run.start_both()


def changes_ended(node):
    """Counts only the node's own events, because the peer's event about the previous change may still arrive."""
    return sum("the third vote has ended" in each for each in events(node, "note"))


def change(run, node, text, *options, says=""):
    """Applies the configuration, and waits for the last step of the change."""
    before = changes_ended(run.beta)
    done = node.ctl("apply", "--yes", *options, write(run, "next.xml", text), timeout=120)
    run.expect(done.returncode == 0 and says in " ".join(done.stdout.split()), f"apply said: {done.stdout}{done.stderr}")
    wait_for("the last step of the change", lambda: changes_ended(run.beta) > before, limit=60)


def active_configuration_becomes(run, text):
    for node in (run.alpha, run.beta):
        wait_for(f"the configuration on {node.name}", lambda: node.ctl("show", "config").stdout == text, limit=60)


def address_has_lifetime(node):
    shown = json.loads(node.run(["ip", "-json", "address", "show", "to", config.ADDRESS]).stdout)
    return next(each for link in shown for each in link["addr_info"] if each)["valid_life_time"] != 2**32 - 1


def links_are_up(run, links):
    for index, node in enumerate((run.alpha, run.beta)):
        wanted = [(link[index], "up") for link in links]
        wait_for(f"the links {wanted}",
                 lambda: [(each["address"], each["state"]) for each in run.view(node)["nodes"][index]["links"]] == wanted, limit=30)


def address(node, verb, text):
    node.run(["sysctl", "-qw", "net.ipv4.conf.eth1.promote_secondaries=1"])
    node.run(["ip", "address", verb, f"{text}/24", "dev", "eth1"])


def beta_takes_over(run):
    with run.watching() as probe:
        when = run.alpha.power_cut()
        probe.wait_served(by="beta", since=when)
        run.judge(probe)
    run.alpha.power_on()
    run.settled("beta")


@scenario(fresh=True)
def timing_changed_while_it_runs(run):
    """The permit becomes shorter, and then so much longer that the new `kill` exceeds the old permit. The address's lifetime
    follows."""
    start(run)
    with run.watching() as probe:
        run.expect(address_has_lifetime(run.alpha), "the address has no lifetime with a permit of 3 s")
        change(run, run.beta, xml(SHORT), says="permit 3s -> 1400ms")
        run.expect(not address_has_lifetime(run.alpha), "the address still has a lifetime that nobody renews")
        change(run, run.alpha, xml(LONG), says="a takeover waits for 6s")
        wait_for("the address to have a lifetime again", lambda: address_has_lifetime(run.alpha), limit=30)
        run.step("a new worker uses the stored timing")
        run.alpha.kill_worker()
        run.settled("alpha")
        run.expect(run.alpha.timing()["permit_us"] == 6_000_000, f"the timing is {run.alpha.timing()}")
        run.judge(probe, lost=0, only_by="alpha")
    run.step("without the peer, the timing cannot change")
    run.beta.terminate()
    wait_for("alpha to continue alone", lambda: run.permit(run.alpha) == "alone", limit=30)
    apply(run, run.alpha, xml(), code=5, says="beta is not joined")
    run.beta.start()
    run.settled("alpha")


@scenario(fresh=True)
def links_changed_while_it_runs(run):
    """A link is removed, one end of the last link is renumbered, and a link is added. A link that carries no TCP is refused."""
    start(run)
    moved = [(f"{LINK}.1", f"{LINK}.22")]
    with run.watching() as probe:
        change(run, run.alpha, xml(links=BOTH_LINKS[:1]), says=f"- link between {PUBLIC}.1 (alpha) and {PUBLIC}.2 (beta)")
        address(run.beta, "add", moved[0][1])
        run.step("the new link carries only heartbeats")
        firewall = [f"ip saddr {moved[0][1]} ip protocol tcp drop"]
        run.lab.add_faults(firewall)
        apply(run, run.beta, xml(links=moved), code=5, says="none of the links in the new configuration works")
        run.lab.remove_faults(firewall)
        run.step("beta gets another address, and its old address is removed")
        change(run, run.beta, xml(links=moved))
        address(run.beta, "del", f"{LINK}.2")
        links_are_up(run, moved)
        run.step("a link is added in front of the existing one, and the change is rolled back")
        run.alpha.ctl("apply", "--yes", "--confirm", "2s", write(run, "next.xml", xml(links=BOTH_LINKS[1:] + moved)), check=True)
        active_configuration_becomes(run, xml(links=moved))
        links_are_up(run, moved)
        run.judge(probe, lost=0, only_by="alpha")


@scenario(fresh=True)
def third_vote_changed_while_it_runs(run):
    """The quorum disk is removed and added again. A witness replaces it on trial, and after the rollback the disk decides a
    takeover."""
    start(run)
    run.lab.witness.start()
    with run.watching() as probe:
        change(run, run.alpha, xml(quorum=None), says="Without a third vote")
        run.expect(run.view(run.beta)["quorum"]["state"] == "none", f"beta has a quorum disk: {run.view(run.beta)['quorum']}")
        apply(run, run.beta, xml(quorum=config.WITNESS), code=5, says="--init-quorum")
        change(run, run.beta, xml(), says="+ third vote the quorum disk /run/quorum")
        change(run, run.alpha, xml(quorum=config.WITNESS), "--init-quorum", "--confirm", "4s", says="will be initialised")
        active_configuration_becomes(run, xml())
        for node in (run.alpha, run.beta):
            wait_for("the disk to have its vote again", lambda: run.view(node)["quorum"]["state"] in ("ok", "slow"), limit=30)
        run.judge(probe, lost=0, only_by="alpha")
    beta_takes_over(run)


@scenario(fresh=True)
def renumbered_while_stopped(run):
    """Both nodes get other addresses while clusterd is stopped. `clusterctl renumber` keeps the configuration and its history."""
    start(run)
    apply(run, run.alpha, xml(links=BOTH_LINKS[:1]))
    moved = [(f"{LINK}.31", f"{LINK}.32")]
    path = write(run, "moved.xml", xml(links=moved))
    renumber = ("renumber", path, "--state-dir", "/run/lab/state")
    run.expect(run.alpha.ctl(*renumber).returncode == 5, "a running node was renumbered")
    for node in (run.beta, run.alpha):
        node.terminate()
    for node, old, new in zip((run.alpha, run.beta), BOTH_LINKS[0], moved[0]):
        address(node, "del", old)
        address(node, "add", new)
        node.ctl(*renumber, check=True)
    run.lab.cut(links=(0,))  # The first change may have been stopped before it closed this link.
    for node in (run.alpha, run.beta):
        node.start()
    owner = run.settled()
    with run.watching() as probe:
        change(run, run.alpha, xml(links=moved))
        links_are_up(run, moved)
        run.judge(probe, lost=0, only_by=owner)
    run.expect(run.view(run.beta)["revision"] == 2, "the history of configurations was lost")
    run.expect(run.beta.ctl("show", "config", "--revision", "1").stdout == xml(links=BOTH_LINKS[:1]), "revision 1 was lost")
    for node in (run.alpha, run.beta):
        run.expect(not os.path.exists(os.path.join(node.directory, "state", "renumbered.xml")), f"{node.name} kept the file")


@scenario(fresh=True, older=True)
def changed_beside_an_older_build(run):
    """The timing changes while the peer runs the last release."""
    run.lab.write_config(xml())
    start_on_programs_of_their_own(run, run.older)
    upgrade(run, run.beta, run.lab.bin_dir)
    run.settled("alpha")
    change(run, run.beta, xml(LONG), says="permit 3s -> 6s")
    run.lab.baseline = None  # Another build may have other files open.
