#!/usr/bin/python3 -B
"""Records the fixtures of a release by operating a pair of its programs in the lab. See docs/internals/compatibility.md."""
import argparse
import json
import pathlib

import application
import databases
import duties
import fixture
import last_node
import mirrors
from fixture import RECORDED_AT
from harness import clusterctl, lab_config, main, new_lab, require, wait_for
from votes import VOTES

# Every group prefers alpha and ends up on beta, so a pair that has lost its decision looks different from one that has kept it.
# With a gateway as the third vote, only a group with an address is taken over.
GROUPS = f"""\
  <group name="moved" preferred="alpha"> <dummy name="moved-service"/> </group>
  <group name="failed-over" preferred="alpha"> <dummy name="failing-service"> <restart limit="0"/> </dummy> </group>
  <group name="stopped" preferred="alpha"> <dummy name="stopped-service"/> </group>
  <group name="partial" preferred="alpha"> <dummy name="running-part"/> <dummy name="stopped-part"/>
    <ip-address name="other-address" address="{lab_config.MAIL_ADDRESS}/24" interface="eth0"/> </group>
  <group name="taken-over" preferred="alpha"> <dummy name="taken-over-service"/>
    <ip-address name="address" address="{lab_config.ADDRESS}/24" interface="eth0"/> </group>
"""
ADDED = '  <group name="added" preferred="beta"> <dummy name="added-service"/> </group>\n'
ON_TRIAL = '  <group name="on-trial" preferred="beta"> <dummy name="trial-service"/> </group>\n'
# This group is never started, so DRBD is not needed.
MIRRORED = '  <group name="mirrored" preferred="beta" start="manual"> <mirror name="data" drbd="clusterd-fixture"/> </group>\n'


def configuration(vote, groups, version=1, permit_s=2):
    return f"""<cluster name="lab" version="{version}">
  <node name="alpha"> <link address="{lab_config.HEARTBEAT_NET}.1"/> <link address="{lab_config.SERVICE_NET}.1"/> </node>
  <node name="beta"> <link address="{lab_config.HEARTBEAT_NET}.2"/> <link address="{lab_config.SERVICE_NET}.2"/> </node>
  {vote.element}
  <timing permit="{permit_s}s" suspect="700ms"/>
{groups}</cluster>
"""


def apply(node, vote, groups, version, *options):
    pathlib.Path(node.directory, "next.xml").write_text(configuration(vote, groups, version))
    node.ctl("apply", "/run/lab/next.xml", "--yes", "--reason", f"Change number {version - 1}", *options, check=True)


def wait_until_online(node, group, owner):
    wait_for(f"{group} to be online on {owner}",
             lambda: any((each["name"], each["owner"], each["state"]) == (group, owner, "online")
                         for each in fixture.status(node)["groups"]))


def start_pair(alpha, beta):
    fixture.start(alpha)
    fixture.start(beta)
    wait_for("the nodes to join", lambda: all(fixture.status(node)["role"] == "joined" for node in (alpha, beta)))
    for group in fixture.status(alpha)["groups"]:
        clusterctl(alpha, "move", group["name"], "--to", "alpha")
        wait_until_online(alpha, group["name"], "alpha")


def operate_pair(alpha, beta, vote, decision_format):
    clusterctl(alpha, "move", "moved", "--to", "beta", "--reason", "Balance the load")
    clusterctl(alpha, "fail", "failing-service")
    wait_until_online(beta, "failed-over", "beta")
    clusterctl(beta, "offline", "stopped")
    clusterctl(beta, "move", "stopped", "--to", "beta")
    clusterctl(beta, "offline", "stopped-part")
    if decision_format in (3, 4):
        apply(alpha, vote, GROUPS + ADDED, 2)
        wait_until_online(beta, "added", "beta")


def operate_survivor(beta, vote, decision_format):
    """These orders are stored only in beta's state directory and on the quorum disk."""
    wait_until_online(beta, "taken-over", "beta")
    clusterctl(beta, "pause", "alpha", "--reason", "Replace the power supply")
    if decision_format >= 2:
        clusterctl(beta, "maintenance", "on", "moved")
        clusterctl(beta, "maintenance", "on", "failed-over", "--for", "2h")
    if decision_format == 3:
        apply(beta, vote, GROUPS + ADDED + ON_TRIAL, 3, "--confirm", "1h")
        wait_until_online(beta, "on-trial", "beta")
    if decision_format == 4:
        apply(beta, vote, GROUPS + ADDED + MIRRORED, 3)
        fixture.outdate_peer(beta)


def record(bin_dir, stem, decision_format, disk, clean_stop):
    kind = VOTES[disk]
    require(*kind.programs)
    with new_lab(bin_dir, disk=kind.lab_disk, xml=configuration(kind, GROUPS, permit_s=3 if decision_format == 6 else 2)) as lab:
        alpha, beta, vote = lab["alpha"], lab["beta"], kind(lab)
        lab.prepare_cluster()
        fixture.set_clock(lab, RECORDED_AT)
        vote.create()
        start_pair(alpha, beta)
        operate_pair(alpha, beta, vote, decision_format)
        histories = {"alpha": fixture.history(alpha)}
        if decision_format == 6:  # The permit becomes shorter, and the power cut interrupts that change.
            apply(beta, vote, GROUPS, 2)
        alpha.power_cut()
        operate_survivor(beta, vote, decision_format)
        histories["beta"] = fixture.history(beta)
        report = {"recorded_at": RECORDED_AT, "disk": disk, "orders": fixture.orders(beta), "placement": fixture.placement(beta),
                  "history": histories}
        if clean_stop:
            beta.terminate()
        else:
            beta.power_cut()
        fixture.check_format(beta, decision_format)
        alpha.boot()
        if vote.place:
            report["quorum"] = fixture.quorum(alpha, vote.place)
        vote.stop()
        fixture.pack(lab, stem.with_suffix(".tar.xz"))
    stem.with_suffix(".json").write_text(json.dumps(report, indent=1) + "\n")
    print(f"Recorded {stem}")


def record_all():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", required=True, help="the directory with the release's programs and lab-wallclock.so")
    parser.add_argument("directory", type=pathlib.Path, help="where to write the fixtures: tests/compat/RELEASE")
    parser.add_argument("names", nargs="*", help="the fixtures to record (default: all)")
    arguments = parser.parse_args()
    arguments.directory.mkdir(exist_ok=True)
    fixtures = {"format1-gateway": (record, 1, "gateway", True), "format2-fence": (record, 2, "fence", False),
                "format3-etcd": (record, 3, "etcd", False), "format4-own-witness": (record, 4, "own-witness", True),
                "format6-transition": (record, 6, "file", False), "duties": (duties.record,), "mirror": (mirrors.record,),
                "application": (application.record,), "last-node": (last_node.record,),
                **{f"database-{server}": (databases.record, server) for server in databases.SERVERS}}
    for name in arguments.names or fixtures:
        recorder, *details = fixtures[name]
        if not (arguments.directory / f"{name}.json").exists():  # A fixture is never recorded again.
            recorder(arguments.bin, arguments.directory / name, *details)


if __name__ == "__main__":
    main("record", record_all)
