"""A pair whose third vote is a real etcd of three members, with client certificates (docs/reference/third-vote.md)."""
from runner import scenario
from tools import boot_ms, wait_for
from witness_faults import run_faults, wait_until_usable
from witness_servers import Etcd


def administer(run, etcd):
    refused = run.alpha.ctl("quorum", "init", etcd.name, "--cluster", "other", *etcd.options())
    run.expect(refused.returncode == 5 and "such as /other" in refused.stderr, f"a second cluster's init: {refused.stderr}")
    wait_for("the standby to be ready", lambda: run.alpha.ctl("check-standby", check=True), limit=60, every=0.5)
    etcd.name = etcd.named("moved")
    # If the peer cannot read the new keys, they are deleted. Otherwise, the second attempt would be refused.
    blocked = [f'iifname "{run.beta.port(0)}" tcp dport {{ 2379, 2389, 2399 }} drop']
    run.lab.add_faults(blocked)
    failed = run.alpha.ctl("quorum", "replace", etcd.name, timeout=120)
    run.expect(failed.returncode != 0, "the keys were replaced although beta cannot read them")
    run.lab.remove_faults(blocked)
    wait_until_usable(run)
    run.alpha.ctl("quorum", "replace", etcd.name, check=True, timeout=120)
    run.expect(run.view(run.alpha)["quorum"]["disk"] == etcd.name, "the new keys are not the third vote")
    wait_until_usable(run)  # The command waits only for alpha's view of the vote.


def rotate_key(run, etcd):
    """A joined pair writes no slots, so beta must have run alone before."""
    run.settled()
    wait_until_usable(run)
    wait_for("the key to be rotated", lambda: run.alpha.ctl("key", "rotate", check=True), limit=60, every=0.2)
    slots = [slot["state"] for slot in etcd.show(run.alpha)["slots"]]
    run.expect(slots[1] == "ok" and slots[0] != "bad", f"with the new key, the slots are {slots}")


@scenario(disk="none", fresh=True, permit="3s", suspect="1s")
def etcd_loses_leader_and_majority(run):
    """The third vote moves to other keys. Then etcd's leader hangs and the active node loses power: the other node takes over
    through the remaining members. When etcd loses its majority too, that node stops until a member returns. Finally, a rotation
    of the cluster key rewrites the data in etcd."""
    etcd = Etcd(run.lab)
    run.start_both()
    wait_until_usable(run)
    with run.watching() as probe:
        administer(run, etcd)
        first = etcd.most_important()
        first.freeze()
        when = run.alpha.power_cut()
        probe.wait_served(by="beta", since=when, limit=60)
        second = etcd.most_important()
        follower = next(server for server in etcd.servers if server not in (first, second))
        follower.kill()
        wait_for("beta to stop", lambda: run.permit(run.beta) == "none" and run.beta.serves_nothing())
        wait_for("the advice in status", lambda: "majority of etcd's members" in " ".join(run.beta.ctl("status").stdout.split()))
        when = boot_ms()
        first.repair()  # The former leader returns with the requests that it received while it hung.
        probe.wait_served(by="beta", since=when, limit=60)
        run.judge(probe)
    etcd.repair()
    run.alpha.power_on()
    rotate_key(run, etcd)


@scenario(disk="none", fresh=True, permit="2s")
def etcd_faults(run):
    """Random faults of the nodes and links, each together with a fault of etcd, never cause two owners. --faults sets their
    number."""
    run_faults(run, Etcd(run.lab), permit_s=2)
