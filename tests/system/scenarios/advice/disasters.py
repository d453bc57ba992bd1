"""On each reference pair, the command that status prints is all that a disaster needs."""
import re

import pytest

from harness.advice import Administrator, first_screen
from harness.incidents import KINDS
from harness.network import ROUTER, SERVICE, switch_drops
from harness.output import announce
from harness.protect_steps import await_all_well, patiently
from harness.terminal import Terminal
from scenarios.matrix.judge import await_redundancy, await_service
from scenarios.matrix.sites import GROUP, SITES
from tools import wait_for

LOOK = re.compile("journalctl|clusterctl (why|status|events|show|compare|check-standby|files (diff|log)|quorum show)")


def is_online_on(node):
    group = next((each for each in (node.status() or {}).get("groups", ()) if each["name"] == GROUP), {})
    return (group.get("state"), group.get("owner")) == ("online", node.name)


def changing_commands(done):
    return [command for command in done if not LOOK.match(command)]


def expect_kept(site, numbers):
    for client in site.clients:
        assert numbers[client] <= patiently(f"the {client.name}", client.read)


def stored(site):
    return {client: patiently(f"the {client.name}", client.read) for client in site.clients}


def only_the_outdated_node_returns(site, owner):
    """A shared disk is never outdated, so that pair needs no command."""
    survivor, before = site.pair.other(owner), stored(site)
    owner.clusterctl("move", GROUP)
    owner, survivor = await_redundancy(site), owner
    survivor.power_cut(at_once=True)
    wait_for("the mark", lambda: site.vote is None or owner.status().get("old_copies"), limit=90, every=1)
    await_service(site, 60)
    owner.power_cut(at_once=True)
    site.pair.boot(survivor)
    administrator = Administrator(site.pair, knows=["peer-off", "peer-lost"])
    done = administrator.work_until(survivor, "the group", lambda: is_online_on(survivor))
    assert changing_commands(done) == ["clusterctl online --alone"] * (site.vote is not None)
    await_service(site, 60)
    expect_kept(site, before)
    return survivor


def a_new_machine_comes(site, survivor):
    name = site.pair.other(survivor).name
    survivor.sh("rm -f /root/.ssh/known_hosts")
    new = site.new_machine(name)
    administrator = Administrator(site.pair, knows=["machine-replaced"])
    administrator.work_until(survivor, "the replacement", lambda: changing_commands(administrator.done))
    assert changing_commands(administrator.done) == [f"clusterctl replace-node {name}"]
    assert "To finish" not in administrator.screens[-1]
    await_redundancy(site)
    before = stored(site)
    survivor.clusterctl("--timeout", "3min", "move", GROUP)
    assert await_redundancy(site) is new
    await_service(site, 60)
    expect_kept(site, before)
    return new


def the_vote_is_reinstalled(site, owner):
    site.reinstall_vote()
    owner.sh("rm -f /root/.ssh/known_hosts")
    administrator = Administrator(site.pair, knows=["machine-replaced"])
    administrator.work_until(owner, "the new vote", lambda: changing_commands(administrator.done))
    assert changing_commands(administrator.done) == [
        f"clusterctl witness connect {site.vote.address}" if site.vote else "clusterctl quorum replace"]
    assert await_redundancy(site) is owner


def owner_and_vote_are_lost(site, owner):
    survivor = site.pair.other(owner)
    site.lose_vote()
    owner.power_cut(at_once=True)
    wait_for("the advice", lambda: "online --alone" in str(survivor.status()), limit=120, every=1)
    assert "type the name" in survivor.clusterctl("online --alone --yes", code=2)
    assert "nothing was done" in survivor.clusterctl("online --alone", code=5, input="yes\n")
    done = Administrator(site.pair, knows=["peer-off"]).work_until(survivor, "the group", lambda: is_online_on(survivor))
    assert changing_commands(done) == ["clusterctl online --alone"]
    await_service(site, 60)
    screen = first_screen(survivor)
    assert f"Keep {owner.name} off" in screen.split("!")[1] and "Bring" not in screen and "has power" not in screen


@pytest.mark.parametrize("name", [pytest.param(name, marks=pytest.mark.pair(stage="off", **SITES[name].options)) for name in SITES])
def test_disasters(pair, name):
    with pair.expecting(*(kind for kind in KINDS if kind not in ("two-owners", "crash"))):
        site = SITES[name](pair)
        node = await_redundancy(site, 300)
        await_service(site, 60)
        for disaster in (only_the_outdated_node_returns, a_new_machine_comes, the_vote_is_reinstalled, owner_and_vote_are_lost):
            announce(disaster.__name__.replace("_", " "))
            node = disaster(site, node) or node


@pytest.mark.pair(stage="off", **SITES["containers"].options)
def test_interrupted_survivor(pair):
    """The time limit ends the command when it has forced the quorum, and before it has chosen the database's copy."""
    with pair.expecting(*(kind for kind in KINDS if kind not in ("two-owners", "crash"))):
        site = SITES["containers"](pair)
        owner = await_redundancy(site, 300)
        survivor = pair.other(owner)
        site.lose_vote()
        owner.power_cut(at_once=True)
        wait_for("the advice", lambda: "online --alone" in str(survivor.status()), limit=120, every=1)
        terminal = Terminal(survivor, ["clusterctl", "--timeout", "1ms", "online", "--alone"])
        terminal.answer(f"type {owner.name}", owner.name)
        assert "not online" in terminal.finish(4)
        administrator = Administrator(pair, knows=["peer-off", "peer-lost"])
        administrator.work_until(survivor, "the group", lambda: is_online_on(survivor))
        assert changing_commands(administrator.done) == ["clusterctl online --alone"]
        await_service(site, 60)


@pytest.mark.parametrize("vote", [pytest.param(vote, marks=pytest.mark.pair(release="bare", installed=("nginx",), vote=vote))
                                  for vote in ("fence", "gateway")])
def test_survivor_without_a_store(pair, vote):
    """The owner's power supply also feeds its fence device, or the router."""
    pair.setup("--service", "nginx")
    owner = pair.await_online("nginx")
    survivor = pair.other(owner)
    await_all_well(pair)
    lost = "tcp dport 443" if vote == "fence" else f"ip daddr {ROUTER}", f"arp daddr ip {ROUTER}"
    with pair.expecting("takeover", "permit-ended"), switch_drops(*lost, hook="prerouting"):
        owner.power_cut(at_once=True)
        done = Administrator(pair, knows=["peer-off"]).work_until(survivor, "the address", lambda: survivor.has_address(SERVICE))
        assert len(changing_commands(done)) == 1
        pair.await_online("nginx", on=survivor)


@pytest.mark.pair(release="bare", on_alpha=("postgresql",), vote="witness")
def test_database_on_a_wiped_node(pair):
    def sql(node, statement):
        return node.run(["runuser", "-u", "postgres", "--", "psql", "-Atc", statement]).stdout.strip()

    patiently("PostgreSQL", lambda: sql(pair.alpha, "create table kept as select 42"))
    pair.setup("--protect", "postgresql", address=SERVICE)
    pair.beta.power_cut()
    pair.install_and_boot(pair.replace("beta"))
    pair.alpha.sh("rm -f /root/.ssh/known_hosts")
    screen = pair.alpha.clusterctl("replace-node beta --yes")
    assert "To finish" not in screen and len(screen.splitlines()) < 50
    assert not changing_commands(Administrator(pair).heal(pair.alpha))
    with pair.expecting("takeover"):
        pair.alpha.power_cut()
        wait_for("the row on beta", lambda: sql(pair.beta, "select *, pg_is_in_recovery() from kept") == "42|f", limit=90, every=1)
