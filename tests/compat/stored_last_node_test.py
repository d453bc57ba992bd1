#!/usr/bin/python3 -B
"""Starts the current daemons on the decision of a release's last node, which must still have each of its effects."""
import argparse
import json
import pathlib
import time

import fixture
from harness import LabError, main, new_lab, require, wait_for
from last_node import await_finding, serves
from stored_state_test import expect, restore, wait_for_role
from votes import OwnWitness

THREE_PERMITS_S = 6


def lasts(what, condition):
    end = time.monotonic() + THREE_PERMITS_S
    while time.monotonic() < end:
        if not condition():
            raise LabError(f"it is not true that {what}")
        time.sleep(0.2)


def outdated_node_does_not_claim_the_witness(alpha, _beta, vote, _report):
    vote.start()
    fixture.start(alpha)
    await_finding(alpha, "vote-returned")
    lasts("alpha has no quorum", lambda: fixture.status(alpha)["role"] != "alone")


def last_node_needs_the_witness_once(_alpha, beta, vote, report):
    """The only vote of an older format would start without the witness."""
    fixture.start(beta)
    wait_for("beta's status", lambda: fixture.status(beta), limit=60)
    lasts("beta waits for the witness", lambda: fixture.status(beta)["role"] != "alone")
    vote.start()
    wait_for_role(beta, "alone")
    expect("the orders on beta", report["orders"], lambda: fixture.orders(beta))
    expect("the groups on beta", report["placement"], lambda: fixture.placement(beta))
    await_finding(beta, "only-vote")
    vote.stop()
    lasts("beta serves without the witness", lambda: serves(beta))


def outdated_node_joins_without_the_witness(alpha, beta, _vote, report):
    for node in (alpha, beta):
        fixture.start(node)
    wait_for_role(alpha, "joined")
    expect("the orders on alpha", report["orders"], lambda: fixture.orders(alpha))
    wait_for("beta to serve", lambda: serves(beta), limit=60)


def test():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", required=True, help="the directory with the current programs and lab-wallclock.so")
    parser.add_argument("archive", help="the fixture: tests/compat/RELEASE/last-node.tar.xz")
    arguments = parser.parse_args()
    report = json.loads(pathlib.Path(arguments.archive.removesuffix(".tar.xz") + ".json").read_text())
    require()
    with new_lab(arguments.bin, disk=OwnWitness.lab_disk, xml="") as lab:
        vote = OwnWitness(lab)
        for case in (outdated_node_does_not_claim_the_witness, last_node_needs_the_witness_once,
                     outdated_node_joins_without_the_witness):
            print(case.__name__)
            restore(lab, vote, arguments.archive, report)
            case(lab["alpha"], lab["beta"], vote, report)


if __name__ == "__main__":
    main("compat/stored-last-node", test)
