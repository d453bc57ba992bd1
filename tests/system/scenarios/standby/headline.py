"""Holds the headline to its word: whenever a node has said "all well" for a minute, clients are served, and are served again
after a power cut of the owner. Routine work must leave the status at "all well".

A case has one or two entries of ordinary_faults.py."""
import random
import time

import pytest

from harness.output import announce, say
from harness.protect_steps import complaints
from harness.web_pair import REMOTE_CLIENT, clients_are_served, set_up_nginx
from scenarios.standby.ordinary_faults import FAULTS, REPAIRS, ROUTINE
from tools import LabError, wait_for

pytestmark = pytest.mark.load(0.3)
MINUTE = 60
POLL = 2
ROLES = {"owner": "alpha", "standby": "beta"}
COMMANDS = {**FAULTS, **ROUTINE}
STEPS = [f"{name}@{role}" for name in COMMANDS for role in ROLES]
SEPARATING = ("arp-off", "interface-renamed", "interface-down")


def combinations(count):
    chance = random.Random(1)
    return ["+".join(f"{chance.choice(list(FAULTS))}@{role}" for role in chance.sample(list(ROLES), 2)) for _ in range(count)]


def await_calm(pair):
    """The first rounds of checks show the nodes what is usual, and where the clients are."""
    def look():
        clients_are_served()
        if found := [each for node in pair.both for each in complaints(node)]:
            raise LabError(str(found))
        return all(f"as {role}: {REMOTE_CLIENT}" in pair[name].run(["cat", "/var/lib/clusterd/clients.json"]).stdout
                   for role, name in ROLES.items())
    wait_for('the pair to say "all well"', look, limit=180, every=POLL)


def node_that_says_all_well(pair):
    """Returns a node that has said so for a minute. Returns None if both nodes complain after the first minute."""
    began = time.monotonic()
    complained = dict.fromkeys(pair.both, began)
    shown = set()
    while min(complained.values()) < began + MINUTE:
        time.sleep(POLL)
        for node in complained:
            found, now = complaints(node), time.monotonic()
            if not found and now - complained[node] >= MINUTE:
                return node
            if not found:
                continue
            complained[node] = now
            for each in found:
                if (code := each.split(":")[0]) not in shown:
                    shown.add(code)
                    say(f"after {now - began:.0f} s, {node.name} says {each}")
    return None


def incidents_of(steps):
    for name, role in steps:
        if name in FAULTS and role == "owner":
            yield from ("restarted", "restarts-used-up", "failover", "healthier-node")
        if name in SEPARATING:
            yield from ("takeover", "permit-ended")


def expect_true(pair, content):
    wait_for('clients to be served under "all well"', clients_are_served, limit=5, every=1)
    pair[content.group("nginx")["owner"]].power_cut()
    wait_for('clients to be served after "all well" and a power cut', clients_are_served, limit=MINUTE, every=1)


@pytest.mark.parametrize("case", STEPS + combinations(8))
def test_case(pair, case):
    steps = [step.split("@") for step in case.split("+")]
    set_up_nginx(pair)
    await_calm(pair)
    with pair.expecting(*incidents_of(steps)):
        for name, role in steps:
            pair[ROLES[role]].sh(COMMANDS[name])
        if content := node_that_says_all_well(pair):
            expect_true(pair, content)
    assert content or any(name in FAULTS for name, _ in steps), "a false alarm"


def test_real_timers(pair):
    test_case(pair, "iptables-drop@standby")
    assert any(each.startswith("standby-firewall:") for each in complaints(pair.alpha))


@pytest.mark.pair(short_timers=True)
def test_repairs(pair):
    """Both nodes complain about each fault of the standby until it is repaired."""
    set_up_nginx(pair)
    await_calm(pair)
    for name, repair in REPAIRS.items():
        announce(name)
        pair.beta.sh(FAULTS[name])
        wait_for("both nodes to complain", lambda: all(map(complaints, pair.both)), limit=120, every=POLL)
        pair.alpha.clusterctl("status")
        pair.beta.sh(repair)
        await_calm(pair)
    expect_true(pair, pair.alpha)
