#!/usr/bin/python3 -B
"""Starts the current daemons on a release's versions of <files>, operations and failed starts, and restores each version."""
import argparse
import json
import pathlib
import tempfile

import databases
import duties
import fixture
from harness import LabError, clusterctl, main, new_lab, require, run, wait_for
from stored_state_test import expect


def common_version_is_remembered(alpha, beta):
    """Without it, the owner's edit would be a conflict, and the standby could not undo its own."""
    duties.edit(alpha, "echo third >page")
    wait_for("the edit to arrive", lambda: pathlib.Path(beta.directory, "site/page").read_text() == "third\n", limit=60)
    if "stray" not in duties.tree(beta) or "stray" in duties.tree(alpha):
        raise LabError("the conflict was resolved without an operator")
    wait_for("the revert", lambda: clusterctl(beta, "files", "revert", "site", "--yes"), limit=60, every=0.2)
    duties.wait_until_equal(alpha, beta)


def test():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", required=True, help="the directory with the current programs and lab-wallclock.so")
    parser.add_argument("archive", help="the fixture: tests/compat/RELEASE/duties.tar.xz")
    arguments = parser.parse_args()
    report = json.loads(pathlib.Path(arguments.archive.removesuffix(".tar.xz") + ".json").read_text())
    require("xz")
    with new_lab(arguments.bin, disk="file", xml="") as lab, tempfile.TemporaryDirectory() as folder:
        alpha, beta = lab["alpha"], lab["beta"]
        databases.unpack(arguments.archive, folder)
        run(["cp", "-a", *pathlib.Path(folder).iterdir(), lab.base])  # This keeps the inode of the bind-mounted quorum disk.
        fixture.set_clock(lab, report["recorded_at"] + 600)
        duties.start_pair(lab)
        for node in (alpha, beta):
            expect(f"the data on {node.name}", report["nodes"][node.name], lambda node=node: duties.stored(node))
        common_version_is_remembered(alpha, beta)
        for version, recorded in report["trees"].items():
            clusterctl(alpha, "files", "revert", "site", version, "--yes")
            duties.wait_until_equal(alpha, beta)
            if duties.tree(beta) != recorded:
                raise LabError(f"version {version} was {recorded}, and is now {duties.tree(beta)}")
        clusterctl(alpha, "restart", "server")
        expect("the older operations", report["nodes"]["alpha"]["operations"], lambda: duties.stored(alpha)["operations"])


if __name__ == "__main__":
    main("compat/stored-duties", test)
