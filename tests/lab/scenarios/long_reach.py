"""A switch port stops forwarding but keeps its carrier, or a router falls silent. The client's machine is also the router."""
import functools
import re
import time

import config
from clients_view import shell, shown
from config import ADDRESS, CLIENT_HOST, SERVICE_NET
from runner import scenario
from tools import wait_for

patient_scenario = functools.partial(scenario, fresh=True, **config.PATIENT)
ROUTER = f"{SERVICE_NET}.{CLIENT_HOST}"
DEAD_PORT = ['iifname "alpha0" drop', 'oifname "alpha0" drop']
LONGER_THAN_HANDOVER = 25


def no_pings(*ports):
    return [f'iifname "{port}" ip protocol icmp drop' for port in ports]


def start(run):
    """Returns when both nodes have had two rounds of probes."""
    for node in (run.alpha, run.beta):
        shell(node, f"ip route add default via {ROUTER}")
    run.start_both()
    shown(run, {f"{ADDRESS} 80/tcp": "reached open"})
    stays(run, run.alpha, 8)


def stays(run, owner, seconds):
    """Returns the text of every finding that either node has had meanwhile."""
    seen, end = set(), time.monotonic() + seconds
    while time.monotonic() < end:
        for node in (run.alpha, run.beta):
            for each in run.view(node)["diagnosis"]["findings"]:
                seen.add(re.sub(r"[\d.]+ m?s ago", "recently", f"{each['code']}: {each['message']} {each['next']}"))
        if not run.expect(owner.has_address(), f"{owner.name} has lost the address"):
            break
        time.sleep(0.5)
    return seen


def blames_no_firewall(run, seen):
    run.step("\n    ".join(sorted(seen)))
    wrong = [each for each in seen if each.startswith("standby-firewall") or "the firewall of" in each]
    run.expect(not wrong, f"a firewall is blamed: {wrong}")


def hands_over(run):
    start(run)
    with run.watching(interval_ms=100) as probe:
        run.lab.add_faults(DEAD_PORT)
        began = time.monotonic()
        wait_for("beta to take the address", run.beta.has_address, limit=30)
        run.step(f"beta has the address after {time.monotonic() - began:.1f} s")
        run.judge(probe)
    blames_no_firewall(run, stays(run, run.beta, 40))
    text = run.beta.ctl("status").stdout
    run.step(text)
    run.expect("clients cannot reach alpha" in " ".join(text.split()), "status does not name the cause")
    run.lab.heal()
    run.settled("alpha", limit=120)


@patient_scenario(failback="immediate")
def owners_port_stops_forwarding(run):
    """The direct cable works. The group moves, no firewall is blamed, and the group fails back only after the repair."""
    hands_over(run)


@patient_scenario(failback="immediate", disk="none")
def owners_port_stops_forwarding_without_a_third_vote(run):
    """The same without a third vote."""
    hands_over(run)


@patient_scenario()
def router_faults_move_nothing(run):
    """The router reboots, answers only the standby, or is behind a broken uplink together with the standby while a client
    still reaches the owner. The group moves only when that client has gone."""
    start(run)
    with run.watching(interval_ms=200) as probe:
        for faults in (no_pings("alpha0", "beta0"), no_pings("alpha0")):
            run.lab.heal()
            run.lab.add_faults(faults)
            stays(run, run.alpha, LONGER_THAN_HANDOVER)
        run.lab.cut(links=(0,))
        blames_no_firewall(run, stays(run, run.alpha, 2 * LONGER_THAN_HANDOVER))
        run.judge(probe, only_by="alpha")
    wait_for("beta to take the address", run.beta.has_address, limit=30)
    run.lab.heal()


def lose_links_and_router(run):
    run.lab.add_faults(no_pings("alpha0"))
    run.lab.cut()


def heal(run):
    run.lab.heal()
    run.settled()


@patient_scenario()
def owner_yields_only_to_a_peer_that_could_serve(run):
    """The owner loses its links together with its router. It keeps serving beside a paused standby, and otherwise yields."""
    start(run)
    run.alpha.ctl("pause", "beta", check=True)
    lose_links_and_router(run)
    stays(run, run.alpha, 6)
    run.lab.heal()
    wait_for("the nodes to join", lambda: run.alpha.ctl("resume", "beta").returncode == 0)
    run.settled("alpha")
    stays(run, run.alpha, 3)
    lose_links_and_router(run)
    wait_for("beta to take the address", run.beta.has_address, limit=10)
    heal(run)


@patient_scenario()
def router_answers_only_the_owner(run):
    """The standby's pings are never answered, and then the switch reboots. The owner stays."""
    run.lab.add_faults(no_pings("beta0"))
    start(run)
    lose_links_and_router(run)
    stays(run, run.alpha, 6)
    heal(run)


@patient_scenario()
def standby_dies_with_the_router(run):
    """The owner wins the quorum disk long before its permit ends."""
    start(run)
    run.lab.add_faults(no_pings("alpha0"))
    run.beta.power_cut()
    began = time.monotonic()
    wait_for("alpha to be alone", lambda: run.permit(run.alpha) == "alone", every=0.02)
    took = time.monotonic() - began
    run.step(f"alpha is alone after {took:.2f} s")
    run.expect(took < 2 and run.alpha.has_address(), "alpha has waited for the dead peer")
    run.beta.power_on()
    heal(run)


@patient_scenario()
def status_of_a_lossy_port(run):
    """The only working link loses 40 % of its packets. Status does not blame a closed port or the key."""
    start(run)
    run.lab.cut(links=(1,))
    run.lab.add_faults([f'{way}ifname "beta0" numgen random mod 100 < 40 drop' for way in "io"])
    seen = stays(run, run.alpha, 90)
    blames_no_firewall(run, seen)
    wrong = [each for each in seen if "Allow" in each or "key file" in each]
    run.expect(not wrong, f"status guesses: {wrong}")
    heal(run)
