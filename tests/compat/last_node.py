"""The fixture of the last node: beta has the only vote, because alpha is lost and its data is outdated."""
import json

import fixture
from harness import LabError, clusterctl, lab_config, new_lab, wait_for
from votes import OwnWitness

# The mirror is never started, so DRBD is not needed.
CONFIGURATION = f"""<cluster name="lab" version="1" defaults="0.7">
  <node name="alpha"> <link address="{lab_config.HEARTBEAT_NET}.1"/> <link address="{lab_config.SERVICE_NET}.1"/> </node>
  <node name="beta"> <link address="{lab_config.HEARTBEAT_NET}.2"/> <link address="{lab_config.SERVICE_NET}.2"/> </node>
  {OwnWitness.element}
  <timing permit="2s" suspect="700ms"/>
  <group name="served" preferred="beta"> <dummy name="service" possible="beta"/> </group>
  <group name="mirrored" preferred="beta" start="manual"> <mirror name="data" drbd="clusterd-fixture"/> </group>
</cluster>
"""


def await_finding(node, code):
    wait_for(f"the finding {code} on {node.name}",
             lambda: any(each["code"] == code for each in fixture.status(node)["diagnosis"]["findings"]), limit=60, every=0.1)


def serves(node):
    return fixture.placement(node)["served"]["online"] == ["service"]


def record(bin_dir, stem):
    with new_lab(bin_dir, disk=OwnWitness.lab_disk, xml=CONFIGURATION) as lab:
        alpha, beta, vote = lab["alpha"], lab["beta"], OwnWitness(lab)
        lab.prepare_cluster()
        fixture.set_clock(lab, fixture.RECORDED_AT)
        vote.create()
        for node in (alpha, beta):
            fixture.start(node)
        wait_for("the pair to serve", lambda: fixture.status(alpha)["role"] == "joined" and serves(alpha), limit=60)
        alpha.power_cut()
        wait_for("beta to be alone", lambda: fixture.status(beta)["role"] == "alone", limit=60)
        fixture.outdate_peer(beta)
        await_finding(beta, "only-vote")
        clusterctl(beta, "pause", "alpha", "--reason", "Replace the power supply")
        if not serves(beta):
            raise LabError("the last node does not serve")
        report = {"recorded_at": fixture.RECORDED_AT, "orders": fixture.orders(beta), "placement": fixture.placement(beta)}
        beta.power_cut()
        fixture.check_format(beta, 7)
        vote.stop()
        fixture.pack(lab, stem.with_suffix(".tar.xz"))
    stem.with_suffix(".json").write_text(json.dumps(report, indent=1) + "\n")
    print(f"Recorded {stem}")
