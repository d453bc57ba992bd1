"""Gives two containers the files that a release's cut-over left, and undoes that cut-over with the current programs.

See docs/internals/compatibility.md."""
import os
import pathlib

import pytest

from harness import TOP
from harness.old_managers import watched
from harness.probe import expect
from harness.setup_steps import enter
from harness.votes import QUORUM
from scenarios.migration import cutover
from tools import run, wait_for

COMPAT = pathlib.Path(TOP, "tests/compat")
UNITS = {"keepalived": ["keepalived"], "pacemaker": ["pacemaker", "corosync"]}
STORED = ("etc/clusterd", "var/lib/clusterd", "etc/systemd/system/*/*clusterd*", "var/lib/pacemaker/cib/cib.xml*")


@pytest.mark.skipif("CLUSTERD_RECORD" not in os.environ, reason="CLUSTERD_RECORD names no release")
def test_record(pair, manager, tmp_path):
    archive = COMPAT / os.environ["CLUSTERD_RECORD"] / f"cutover-{manager}.tar.xz"
    expect(not archive.exists(), "a fixture that is not recorded yet", archive)
    enter(pair.alpha, cutover.command(manager, "--no-test"))
    cutover.expect_only(pair, "clusterd", manager)
    for node in reversed(pair.both):
        node.systemctl("stop", "clusterd")
        paths = [path.relative_to(node.root) for pattern in STORED for path in pathlib.Path(node.root).glob(pattern)]
        node.run(["tar", "--create", "--file", f"/{node.name}.tar", "--directory", "/", *paths])
        run(["cp", f"{node.root}/{node.name}.tar", tmp_path])
    run(["cp", pair.disks[QUORUM], tmp_path / "disk.img"])
    run(["tar", "--create", "--xz", "--file", archive, "--directory", tmp_path, *os.listdir(tmp_path)], timeout=120)


@pytest.mark.parametrize("release", sorted({path.parent.name for path in COMPAT.glob("*/cutover-*.tar.xz")}))
def test_undo(pair, manager, release, tmp_path):
    archive = COMPAT / release / f"cutover-{manager}.tar.xz"
    run(["tar", "--extract", "--file", archive, "--directory", tmp_path])
    run(["dd", f"if={tmp_path}/disk.img", f"of={pair.disks[QUORUM]}", "bs=1M", "conv=notrunc"])
    for node in reversed(pair.both):
        node.run(["systemctl", "disable", "--now", *UNITS[manager]], timeout=180)
        run(["cp", tmp_path / f"{node.name}.tar", node.root])
        node.sh(f"tar --extract --file /{node.name}.tar --directory /")  # Only the node knows the owners' IDs.
        node.power_off()
    for node in pair.both:
        node.boot()
    for node in pair.both:
        node.systemctl("start", "clusterd")
    wait_for("the pair", lambda: all(node.status()["role"] == "joined" for node in pair.both), limit=90, every=1)
    cutover.expect_only(pair, "clusterd", manager)
    expect("already" in enter(pair.alpha, cutover.command(manager)), "a repetition to do nothing", "another output")
    with watched("way back"):
        enter(pair.beta, cutover.UNDO)
    cutover.expect_only(pair, manager, "clusterd")
