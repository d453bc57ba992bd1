"""`clusterctl apply` switches a running pair between a quorum disk, a gateway, fence devices and etcd."""
from runner import scenario
from scenarios.configurations import apply, write
from scenarios.live_changes import change, xml
from tiebreakers import GATEWAY_PAIR, PATIENT_FENCE_PAIR, Pair
from tools import wait_for
from witness_faults import wait_until_usable
from witness_servers import Etcd


def with_vote(elements):
    return xml(quorum=None).replace("  <timing", f"{elements}\n  <timing")


def members(etcd, path):
    return etcd.named(path).removeprefix("etcd:")


def switch(run, kind, text):
    owner = run.settled()
    run.step(f"the third vote becomes: {kind}")
    with run.watching() as probe:
        if kind == "disk":
            apply(run, run.alpha, text, code=5, says="add the option --init-quorum")
            run.alpha.ctl("apply", "--yes", "--init-quorum", "--force", "/run/quorum", write(run, "next.xml", text), check=True)
        else:
            change(run, run.alpha, text, *(["--init-quorum"] if kind == "etcd" else []))
        for node in (run.alpha, run.beta):
            wait_for(f"{node.name} to report the new vote", lambda: run.view(node)["quorum"]["third_vote"] == kind)
        if kind in ("disk", "etcd"):
            wait_until_usable(run)
        run.judge(probe, lost=0, only_by=owner)


def owner_loses_power(run, pair):
    owner = run.node(run.settled())
    with run.watching() as probe:
        when = owner.power_cut()
        pair.wait_serving_alone(pair.other(owner))
        probe.wait_served(by=pair.other(owner).name, since=when)
        run.judge(probe)
    pair.repair()


@scenario(fresh=True)
def every_third_vote_in_turn(run):
    """The third vote changes from the disk to a gateway, to fence devices, to etcd and back. No change loses a request, and each
    new vote decides a takeover."""
    etcd = Etcd(run.lab)
    votes = {
        "gateway": with_vote(GATEWAY_PAIR["extra"]),
        "fence": with_vote(PATIENT_FENCE_PAIR["extra"].replace('timeout="30s"', 'timeout="8s"')),
        "etcd": with_vote(etcd.element.replace(members(etcd, "lab"), members(etcd, "unused"))),
        "disk": xml(),
    }
    run.lab.write_config(xml())
    pair = Pair(run)
    for kind, text in votes.items():
        switch(run, kind, text)
        if kind == "fence":
            drill = run.node(run.settled()).ctl("drill", "web", "--hard", "--yes")
            run.expect(drill.returncode == 5 and "would cut the power" in drill.stderr, f"a hard drill: {drill}")
        owner_loses_power(run, pair)
    with open(run.alpha.log) as log:
        run.expect("exited with status 0" not in log.read(), "the removal of the fence devices was logged as an error")
    run.lab.baseline = None  # The workers have used other votes, which need other files.
