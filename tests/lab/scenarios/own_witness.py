"""A pair whose third vote is clusterd's own witness, with TLS and the pair's secret (docs/reference/third-vote.md)."""
import config
from runner import scenario
from tools import boot_ms, wait_for
from witness_faults import run_faults, wait_until_usable
from witness_servers import OwnWitness


def expect_no_quorum_disk(run, node):
    """The screens must not send the administrator looking for a disk that the pair does not have."""
    for command in (["status"], ["why", "web"], ["events"]):
        text = " ".join(node.ctl(*command).stdout.split())
        run.expect(text and "quorum disk" not in text.replace("quorum disk or witness", ""), f"{command} shows: {text}")


@scenario(disk="none", fresh=True, **config.PATIENT)
def own_witness_cuts_and_restart(run):
    """With the links cut, only the active node keeps running. When the witness is killed too, that node stops. The restarted
    witness has lost no write, so the node runs again. After a power cut of the active node, the other node takes over."""
    witness = OwnWitness(run.lab)
    run.start_both()
    wait_until_usable(run)
    with run.watching() as probe:
        run.lab.cut()
        wait_for("alpha to go on alone", lambda: run.permit(run.alpha) == "alone" and run.permit(run.beta) == "none")
        run.judge(probe, only_by="alpha")
    expect_no_quorum_disk(run, run.alpha)
    with run.watching() as probe:
        before = witness.show(run.alpha)["slots"][0]
        witness.most_important().kill()
        wait_for("both nodes to run nothing", lambda: run.alpha.serves_nothing() and run.beta.serves_nothing())
        expect_no_quorum_disk(run, run.alpha)
        when = boot_ms()
        witness.repair()
        probe.wait_served(since=when)
        after = witness.show(run.alpha)["slots"][0]
        run.expect(after["state"] == "ok" and after["beat"] >= before["beat"], f"alpha's slot was {before}, and is {after}")
        # If beta has won, alpha may not have written its slot yet.
        wait_for("alpha to write its slot again", lambda: witness.show(run.alpha)["slots"][0]["beat"] > before["beat"])
        run.lab.heal()
        owner = run.node(run.settled())
        wait_until_usable(run)
        when = owner.power_cut()
        probe.wait_served(by="beta" if owner is run.alpha else "alpha", since=when)
        run.judge(probe)
    owner.power_on()


@scenario(disk="none", fresh=True, permit="2s")
def own_witness_faults(run):
    """Random faults of the nodes and links, each together with a fault of the witness, never cause two owners. --faults sets
    their number."""
    run_faults(run, OwnWitness(run.lab), permit_s=2)
