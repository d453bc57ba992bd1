"""Random faults of a pair and of its witness (witness_servers.py). Each fault of a node or link coincides with a fault of the
witness. There must never be two owners, and the pair must recover after each fault."""
import collections
import itertools
import random
import time

from tools import boot_ms, wait_for

DEFAULT_FAULTS = 2
PAIR_FAULTS = ("power_cut", "link_cut", "one_way_cut", "isolation", "kill_worker", "freeze")
WITNESS_FAULTS = ("none", "kill_one", "freeze_one", "kill_majority", "freeze_majority", "packet_loss")


def wait_until_usable(run):
    for node in (run.alpha, run.beta):
        wait_for(f"{node.name} to use the witness", lambda: run.view(node)["quorum"]["state"] in ("ok", "slow"), 60, every=0.1)


def break_pair(run, kind, victim, other):
    """Returns the repair, if healing the network is not enough."""
    if kind == "power_cut":
        victim.power_cut()
        return victim.power_on
    if kind == "freeze":
        victim.freeze()
        return victim.thaw
    run.lab.cut(victim.name, other.name, one_way=kind == "one_way_cut")
    if kind == "isolation":  # The victim's requests arrive, but the responses do not.
        run.lab.add_faults([f'oifname "{victim.port(0)}" tcp sport {{ 7781, 2379, 2389, 2399 }} drop'])
    if kind == "kill_worker":
        wait_for("the cut to be noticed", lambda: run.permit(victim) != "joined")
        victim.kill_worker()
    return None


def break_witness(run, vote, kind):
    action, _, extent = kind.partition("_")
    if kind == "packet_loss":
        run.lab.add_faults(["tcp dport { 7781, 2379, 2389, 2399 } numgen random mod 100 < 30 drop"])
    elif kind != "none":
        for server in vote.majority() if extent == "majority" else [vote.most_important()]:
            getattr(server, action)()


def one_fault(run, vote, probe, kinds, dice, permit_s):
    owner = run.node(run.settled())
    standby = run.beta if owner is run.alpha else run.alpha
    victim, other = (owner, standby) if dice.random() < 0.7 else (standby, owner)
    when = boot_ms()
    repair = break_pair(run, kinds[0], victim, other)
    time.sleep(dice.uniform(0, 0.8) * permit_s)  # The moment and the length of a fault are part of the fault.
    break_witness(run, vote, kinds[1])
    time.sleep(dice.uniform(0, 0.8) * permit_s)
    survives = len(vote.servers) > 1 and kinds[1].endswith("_one")
    if not survives:
        vote.repair()
    # Half of the faults of a node last until the other node has taken over, which needs the witness.
    if repair and victim is owner and kinds[1] != "packet_loss" and dice.random() < 0.5:
        probe.wait_served(by=standby.name, since=when, limit=60)
    vote.repair()
    run.lab.heal()
    if repair:
        repair()


def run_faults(run, vote, permit_s):
    """No combination is repeated before all were used. --faults and --seed set the number and the order."""
    seed = run.notes["seed"] = len(vote.servers) if run.seed is None else run.seed
    dice = random.Random(seed)
    combinations = list(itertools.product(PAIR_FAULTS, WITNESS_FAULTS))
    injected = run.notes["faults"] = collections.Counter()
    remaining = []
    run.start_both()
    for number in range(1, (run.faults or DEFAULT_FAULTS) + 1):
        remaining = remaining or dice.sample(combinations, len(combinations))
        kinds = remaining.pop()
        run.step(f"{time.strftime('%T')} fault {number}: {kinds[0]}, and for the witness: {kinds[1]}")
        injected.update(kinds)
        wait_until_usable(run)
        with run.watching(interval_ms=20) as probe:
            one_fault(run, vote, probe, kinds, random.Random(f"{seed}/{number}"), permit_s)
            run.settled()
            run.judge(probe)
        if run.wrong:
            return
        run.alpha.ctl("reset", "web")
    wait_until_usable(run)
    slots = [slot["state"] for slot in vote.show(run.alpha)["slots"]]
    # A node that always found its peer's claim first has never written its own slot.
    run.expect("ok" in slots and set(slots) <= {"ok", "never-written"}, f"the witness's slots are {slots}")
