#!/usr/bin/python3 -B
"""Starts the current daemons on copies of a fixture and compares what they report with what the release reported."""
import argparse
import json
import pathlib
import re
import shutil

import fixture
from harness import LabError, clusterctl, main, new_lab, require, wait_for
from votes import VOTES


def expect(what, recorded, read):
    """Waits until read() returns everything that was recorded."""
    def matches():
        wrong = fixture.differences(recorded, read())
        if wrong:
            raise LabError("; ".join(wrong))
        return True
    wait_for(f"{what} to match the recording", matches, limit=60, every=0.1)


def wait_for_role(node, role):
    wait_for(f"{node.name} to be {role}", lambda: fixture.status(node)["role"] == role, limit=60, every=0.1)


def restore(lab, vote, archive, report, skip=()):
    """Puts both nodes into the state of machines that have just booted with the fixture's files."""
    for node in lab.nodes.values():
        if node.ours():
            node.power_cut()
            node.boot()
        shutil.rmtree(pathlib.Path(node.directory, "state"))
        pathlib.Path(node.directory, "state").mkdir(mode=0o700)
    vote.stop()
    fixture.unpack(lab, archive, skip)
    for node in lab.nodes.values():
        # The groups are removed from the configuration file, so that they can only come from what the release stored.
        seed = pathlib.Path(node.directory, "cluster.xml")
        seed.write_text(re.sub(r"<group .*</group>", "", seed.read_text(), flags=re.DOTALL))
    fixture.set_clock(lab, report["recorded_at"] + 600)


def expect_everything(node, report):
    expect(f"the orders on {node.name}", report["orders"], lambda: fixture.orders(node))
    expect(f"the groups on {node.name}", report["placement"], lambda: fixture.placement(node))
    expect(f"the history on {node.name}", report["history"][node.name], lambda: fixture.history(node))


def state_directories_are_enough_without_the_quorum_disk(lab, vote, archive, report):
    restore(lab, vote, archive, report, skip=("disk.img", "witness/"))
    for node in lab.nodes.values():
        fixture.start(node)
    for node in lab.nodes.values():
        wait_for_role(node, "joined")
        expect_everything(node, report)
    if report["orders"]["confirm_until"]:
        assert not fixture.has_added_marker(lab["alpha"]), "a change on trial is left alone"
        clusterctl(lab["alpha"], "confirm")
    for node in lab.nodes.values():
        wait_for("the marker", lambda node=node: fixture.has_added_marker(node), limit=60, every=0.1)
        assert clusterctl(node, "show", "config") == report["orders"]["configuration"]


def last_owner_resumes_alone_and_its_peer_joins(lab, vote, archive, report):
    alpha, beta = lab["alpha"], lab["beta"]
    restore(lab, vote, archive, report)
    vote.start()
    expect("the quorum disk", report["quorum"], lambda: fixture.quorum(beta, vote.place))
    fixture.start(beta)
    wait_for_role(beta, "alone")
    expect_everything(beta, report)
    fixture.start(alpha)
    wait_for_role(alpha, "joined")
    expect_everything(alpha, report)
    clusterctl(alpha, "resume", "alpha")
    clusterctl(alpha, "move", "taken-over", "--to", "alpha")


def quorum_disk_is_enough_when_the_newest_state_directory_is_lost(lab, vote, archive, report):
    """Only beta and the quorum disk had the last orders. A node with an empty state directory has no vote, so alpha must win the
    quorum disk, read the decision and the configuration from it, and pass them on to beta."""
    alpha, beta = lab["alpha"], lab["beta"]
    restore(lab, vote, archive, report, skip=("beta/state/",))
    vote.start()
    fixture.start(alpha)
    wait_for_role(alpha, "alone")
    expect("the orders on alpha", report["orders"], lambda: fixture.orders(alpha))
    expect("the history on alpha", report["history"]["alpha"], lambda: fixture.history(alpha))
    fixture.start(beta)
    wait_for_role(beta, "joined")
    expect("the orders on beta", report["orders"], lambda: fixture.orders(beta))


def peer_takes_over_with_the_stored_vote(lab, vote, _archive, _report):
    """This continues with the running pair of the first case."""
    alpha, beta = lab["alpha"], lab["beta"]
    clusterctl(alpha, "resume", "alpha")
    vote.start()
    beta.power_cut()
    wait_for("alpha to take the address over", alpha.has_address, limit=90, every=0.2)


def test():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", required=True, help="the directory with the current programs and lab-wallclock.so")
    parser.add_argument("archive", help="the fixture: tests/compat/RELEASE/NAME.tar.xz")
    arguments = parser.parse_args()
    report = json.loads(pathlib.Path(arguments.archive.removesuffix(".tar.xz") + ".json").read_text())
    kind = VOTES[report["disk"]]
    require(*kind.programs)
    # The first case needs the quorum disk of a new lab, which is still empty.
    cases = [state_directories_are_enough_without_the_quorum_disk]
    if kind.place:
        cases += [last_owner_resumes_alone_and_its_peer_joins, quorum_disk_is_enough_when_the_newest_state_directory_is_lost]
    else:
        cases += [peer_takes_over_with_the_stored_vote]
    with new_lab(arguments.bin, disk=kind.lab_disk, xml="") as lab:
        vote = kind(lab)
        for case in cases:
            print(case.__name__)
            case(lab, vote, arguments.archive, report)


if __name__ == "__main__":
    main("compat/stored-state", test)
