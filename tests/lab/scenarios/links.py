"""Links and the quorum disk: cut, lossy, one-way, slow, hanging, gone."""
import itertools
import json
import os

from config import MAIL_ADDRESS, MAIL_PORT
from planned_moves import move_when_possible
from runner import PERMIT_MS, scenario
from scenarios.access import ask
from tools import boot_ms, wait_for


def quorum_state(run, node):
    return run.view(node)["quorum"]["state"]


def goes_on_here(run, fault, seconds=4.0, wait=lambda: True):
    """alpha serves on through the fault and its end, without a lost request, and beta runs nothing."""
    run.start_both()
    with run.watching() as probe:
        fault()
        wait_for("the fault to be noticed", wait, limit=30, every=0.1)
        probe.hold(seconds, run.beta.runs_nothing)
        healed = boot_ms()
        run.lab.heal()
        run.settled("alpha")
        run.numbers["settled_ms"] = round(boot_ms() - healed)
        run.judge(probe, lost=0, only_by="alpha")


@scenario()
def link_cut(run):
    """Both links cut, the disk healthy: the active node goes on without a lost request, the other has no permit and runs nothing."""
    goes_on_here(run, run.lab.cut, wait=lambda: run.permit(run.alpha) == "alone" and run.permit(run.beta) == "none")


@scenario()
def link_cut_with_a_slow_disk(run):
    """The same with a disk that takes 40 ms for a cycle."""
    def fault():
        run.lab.disk("both", "slow 20")
        run.lab.cut()
    goes_on_here(run, fault, wait=lambda: run.permit(run.alpha) == "alone" and run.permit(run.beta) == "none")


@scenario()
def one_link_cut(run):
    """One of two links cut: nothing but a line in status."""
    def noticed():
        return any(link["state"] == "down" for node in run.view(run.alpha)["nodes"] for link in node["links"])
    goes_on_here(run, lambda: run.lab.cut(links=(1,)), wait=noticed)


@scenario()
def one_way_cut_from_the_active(run):
    """Nothing of the active node's arrives, the other way all does: the active node goes on."""
    goes_on_here(run, lambda: run.lab.cut("alpha", "beta", one_way=True), wait=lambda: run.permit(run.beta) == "none")


@scenario()
def one_way_cut_to_the_active(run):
    """Nothing of the standby's arrives, the other way all does: the active node goes on."""
    goes_on_here(run, lambda: run.lab.cut("beta", "alpha", one_way=True), wait=lambda: run.permit(run.beta) == "none")


@scenario()
def packet_loss(run):
    """A fifth of all packets between the nodes is lost for 10 s: no lost request, no failover."""
    goes_on_here(run, lambda: run.lab.lose(20), seconds=10)


@scenario(restart_limit=1)
def only_heartbeats_pass(run):
    """A firewall drops TCP between the joined nodes: what runs goes on. Then the page of the check is an error on the active node only: it gives up its permit, and the other one takes over by the quorum disk. Without the firewall they join again."""
    run.start_both()
    unhealthy = os.path.join(run.alpha.directory, "unhealthy")
    run.alpha.run(["nft", "add table inet firewall; add chain inet firewall in { type filter hook input priority 0; }; add rule inet firewall in tcp dport 7780 drop; add rule inet firewall in tcp sport 7780 drop"])
    with run.watching() as probe:
        wait_for("status to say so", lambda: any("TCP connection" in each for each in run.view(run.alpha)["warnings"]), limit=60)
        run.judge(probe, lost=0, only_by="alpha")
    with run.watching() as probe:
        with open(unhealthy, "w"):
            pass
        probe.wait_served(by="beta", limit=90)
        run.alpha.run(["nft", "delete table inet firewall"])
        run.settled("beta")
        run.judge(probe, blackout_below=30 * PERMIT_MS)
    os.unlink(unhealthy)


@scenario()
def disk_gone_for_the_active(run):
    """With healthy links a disk that fails for one node takes nothing offline."""
    goes_on_here(run, lambda: run.lab.disk("alpha", "eio"), wait=lambda: quorum_state(run, run.alpha) == "failed")


@scenario()
def disk_gone_for_the_standby(run):
    """With healthy links a disk that fails for the standby takes nothing offline."""
    goes_on_here(run, lambda: run.lab.disk("beta", "eio"), wait=lambda: quorum_state(run, run.beta) == "failed")


@scenario()
def disk_gone_for_both(run):
    """With healthy links a disk that fails for both takes nothing offline."""
    goes_on_here(run, lambda: run.lab.disk("both", "eio"), wait=lambda: "failed" == quorum_state(run, run.alpha) == quorum_state(run, run.beta))


@scenario()
def disk_fails_every_other_second(run):
    """With healthy links a disk that fails for a second, again and again, takes nothing offline."""
    run.start_both()
    with run.watching() as probe:
        if run.lab.real_disks:
            run.lab.disk("both", "flaky 1 1")
        for mode in ("eio", "ok") * 5:
            if not run.lab.real_disks:
                run.lab.disk("both", mode)
            probe.hold(1)
        run.lab.disk("both", "ok")
        run.judge(probe, lost=0, only_by="alpha")


@scenario()
def disk_hangs_for_the_active(run):
    """With healthy links a disk that hangs for one node takes nothing offline and blocks nothing."""
    goes_on_here(run, lambda: run.lab.disk("alpha", "hang"), wait=lambda: quorum_state(run, run.alpha) in ("slow", "failed"))


@scenario()
def link_and_disk_cut(run):
    """Links and disk cut: neither node runs anything, and the address is silent at permit end. All whole again: the group is back."""
    run.start_both()
    with run.watching() as probe:
        run.lab.disk("both", "eio")
        when = run.lab.cut()
        probe.wait_silent()
        wait_for("neither node to have a permit", lambda: "none" == run.permit(run.alpha) == run.permit(run.beta))
        wait_for("alpha to run nothing", run.alpha.serves_nothing, limit=10)
        probe.hold(3 * PERMIT_MS / 1000, lambda: run.alpha.serves_nothing() and run.beta.serves_nothing())
        run.judge(probe, only_by="alpha", served=False)
        run.silent_from(probe, run.alpha, when)
    with run.client.probe() as probe:
        healed = boot_ms()
        run.lab.heal()
        served = probe.wait_served(since=healed)
        run.numbers["back_ms"] = round(served["ms"] - healed)
        run.settled()
        run.judge(probe)


@scenario()
def link_cut_and_disk_gone_for_the_standby(run):
    """Only the active node has the disk: it goes on."""
    def fault():
        run.lab.disk("beta", "eio")
        run.lab.cut()
    goes_on_here(run, fault, wait=lambda: run.permit(run.alpha) == "alone" and run.permit(run.beta) == "none")


@scenario()
def link_cut_and_disk_gone_for_the_active(run):
    """Only the standby has the disk: it takes over, and the other is silent at permit end."""
    run.start_both()
    with run.watching() as probe:
        run.lab.disk("alpha", "eio")
        when = run.lab.cut()
        probe.wait_served(by="beta", since=when)
        wait_for("alpha to run nothing", run.alpha.serves_nothing, limit=10)
        run.lab.heal()
        run.settled("beta")
        run.judge(probe, blackout_below=3 * PERMIT_MS)
        run.silent_from(probe, run.alpha, when)


def online_on(run, group, node):
    view = next(each for each in run.view(node)["groups"] if each["name"] == group)
    return view["state"] == "online" and view["owner"] == node.name


@scenario(mail=True)
def both_arbitrate_at_once(run):
    """Both nodes are active, each with a group, and both links are cut: both go for the disk in the same moment, one wins and takes the
    other's group at its permit's end. Never two owners of either address; all whole again: both groups are online."""
    run.start_both()
    run.alpha.ctl("move", "mail", "--to", "beta", check=True)
    wait_for("mail to be online on beta", lambda: online_on(run, "mail", run.beta), limit=20)
    with run.watching() as web, run.client.probe(address=MAIL_ADDRESS, port=MAIL_PORT, interval_ms=20) as mail:
        when = run.lab.cut()

        def winner():
            permits = {node.name: run.permit(node) for node in (run.alpha, run.beta)}
            return sorted(permits.values()) == ["alone", "none"] and max(permits, key=lambda name: permits[name] == "alone")
        won = run.node(wait_for("one node to be alone, and the other without a permit", winner, limit=20))
        lost = run.beta if won is run.alpha else run.alpha
        wait_for(f"{won.name} to have both groups", lambda: online_on(run, "web", won) and online_on(run, "mail", won), limit=20)
        run.notes["won"] = won.name
        run.expect(lost.serves_nothing(), f"{lost.name} lost, and still runs something")
        run.lab.heal()
        run.settled(won.name)
        run.judge(web, blackout_below=3 * PERMIT_MS)
        run.judge(mail, served=False)  # who answers for the address is what counts here
        run.silent_from(web if won is run.beta else mail, lost, when)
    for each in ("web", "mail"):
        wait_for(f"{each} to be online on {won.name}", lambda: online_on(run, each, won), limit=20)


def vote(run, node):
    """Which disk has the third vote, as the node knows it."""
    return json.loads(ask(node, "GET", "/v1/quorum")[1])["disk"]


@scenario()
def another_quorum_disk(run):
    """`quorum replace` while a client is served: not a request lost, and the new disk decides when a node is lost; also where the old one answers nobody any more.
    A disk that one node alone reaches is refused, and the old one stays."""
    run.start_both()
    another = os.path.join(run.lab.base, "another-disk")
    first = vote(run, run.alpha)
    with run.watching() as probe:
        run.step("a disk that beta doesn't reach")
        refused = run.alpha.ctl("quorum", "replace", "/run/lab/own-disk")
        run.expect(refused.returncode == 5 and "/run/lab/own-disk cannot become the third vote, because beta cannot read it" in refused.stderr, f"clusterctl says {refused.stdout}{refused.stderr}")
        run.expect(vote(run, run.alpha) == vote(run, run.beta) == first, "the old one has its vote")
        run.step("the old disk hangs, and another one takes its place")
        run.lab.disk("both", "hang")
        said = run.alpha.ctl("quorum", "replace", another, check=True).stdout
        run.expect("is now the quorum disk" in said, f"clusterctl says {said}")
        for node in (run.alpha, run.beta):
            wait_for(f"{node.name} to use it", lambda: quorum_state(run, node) in ("ok", "slow") and run.view(node)["quorum"]["disk"] == another)
        run.judge(probe, lost=0, only_by="alpha")
    with run.watching() as probe:
        when = boot_ms()
        run.alpha.power_cut()
        probe.wait_served(by="beta", since=when)
        run.judge(probe)
    run.alpha.power_on()
    run.settled("beta")
    run.step("and back")
    run.lab.disk("both", "ok")
    run.beta.ctl("quorum", "replace", "/run/quorum", "--force", "/run/quorum", check=True)
    run.expect(vote(run, run.alpha) != first, "the disk was made anew, and has another identity")
    os.remove(another)  # A repetition goes on in the same lab.


@scenario(mail=True)
def quorum_disk_raced_for(run):
    """The same again and again, with a disk that takes another time for beta each time, who would else be let go first. One node wins; never two owners of either address."""
    run.start_both()
    won = []
    with run.watching(interval_ms=50) as web, run.client.probe(address=MAIL_ADDRESS, port=MAIL_PORT, interval_ms=50) as mail:
        for slow_ms in itertools.islice(itertools.cycle((0, 15, 30, 60, 100)), int(run.minutes * 10) if run.minutes else 3):
            owner = run.node(run.web(run.alpha)["owner"])
            other = run.beta if owner is run.alpha else run.alpha
            move_when_possible(owner, "mail", other)
            wait_for(f"mail to be online on {other.name}", lambda: online_on(run, "mail", other), limit=60, every=0.1)
            run.lab.disk("beta", f"slow {slow_ms}" if slow_ms else "ok")
            run.lab.cut()

            def winner():
                for node, peer in ((run.alpha, run.beta), (run.beta, run.alpha)):
                    if run.permit(node) == "alone" and run.permit(peer) == "none" and online_on(run, "web", node) and online_on(run, "mail", node):
                        return node
                return None
            first = wait_for("one node to be alone with both groups, and the other without a permit", winner, limit=60, every=0.1)
            won.append(first.name)
            run.lab.heal()
            run.settled(first.name)
        run.judge(web)
        run.judge(mail, served=False)  # who answers for the address is what counts here
    run.notes["won"] = {name: won.count(name) for name in sorted(set(won))}
