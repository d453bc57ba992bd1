#!/usr/bin/python3 -B
"""Starts a release's mirrors with the current programs. DRBD 9 refuses a disk whose node ID has changed."""
import argparse
import json
import os
import pathlib
import tempfile

import databases
import fixture
import mirrors
from harness import LabError, Skip, main, require

# Of the first two pairs, one makes drbdadm derive the opposite IDs.
NEW_ADDRESSES = (("10.5.0.1", "10.5.0.2"), ("10.5.0.2", "10.5.0.1"), ("fd00::1", "fd00::2"))


def expect_started(half, node_ids):
    calls = half.calls()
    if half.node_ids() != node_ids or "attach 3 /dev/clusterd/files" not in calls or half.link["peer"] not in calls:
        raise LabError(f"{half.name} should start with the node IDs {node_ids} on {half.link}, but DRBD was told:\n{calls}")


def mirror_opens_at_any_address(half, recorded):
    record = recorded["record"]
    found = {"record": half.step("look", record)["record"], "disk": half.step("inspect", record)["disk"]}
    half.step("start", record)
    if wrong := fixture.differences(recorded, {**found, "node_ids": half.node_ids()}):
        raise LabError(f"{half.name}: {'; '.join(wrong)}")
    for addresses in NEW_ADDRESSES:
        half.renumber(addresses)
        half.step("start", record)
        expect_started(half, recorded["node_ids"])


def starts_with_its_last_good_settings(half, record, node_ids):
    """The node boots without its link's address. Then the shared settings have a typo, and the link is renumbered too."""
    common, good = half.folder / "drbd.d/global_common.conf", "global { usage-count no; }\ncommon { net { max-buffers 8123; } }\n"
    half.has_addresses = False
    for text, addresses in ((good, NEW_ADDRESSES[0]), (good.replace("8123;", "9000"), NEW_ADDRESSES[1])):
        common.write_text(text)
        half.renumber(addresses)
        half.step("start", record)
        expect_started(half, node_ids)
        if "--max-buffers=8123" not in half.calls():
            raise LabError(f"{half.name} lacks the administrator's setting:\n{half.calls()}")
    common.write_text(good)
    half.has_addresses = True


def later_position_refuses_it(half, record):
    """The release's disk comes back as a backup after the upgrade."""
    reply = half.step("start", record, required={"offset": 1 << 20, "number": 7})
    if not reply.get("went_backwards") or "attach" in half.calls():
        raise LabError(f"{half.name} lacks the position, but DRBD was told:\n{half.calls()}")


def new_disk_gets_the_same_ids(half, record, node_ids):
    half.prepare_new_disk(record)
    expect_started(half, node_ids)


def metadata_decides(half, record, node_ids):
    """A mirror that came to DRBD 9 after a renumbering has IDs that do not follow from its first addresses."""
    half.store_node_id(node_ids[0])
    half.step("start", record)
    expect_started(half, node_ids)
    new_disk_gets_the_same_ids(half, half.step("look", record)["record"], node_ids)


def test():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", required=True, help="the directory with the current programs")
    parser.add_argument("archive", help="the fixture: tests/compat/RELEASE/mirror.tar.xz")
    arguments = parser.parse_args()
    report = json.loads(pathlib.Path(arguments.archive.removesuffix(".tar.xz") + ".json").read_text())
    require("xz", "drbdadm", "/lib/drbd/drbdsetup-84", "losetup", "mkfs.ext4")
    if not os.path.exists("/dev/loop-control"):
        raise Skip("this machine has no loop devices")
    with tempfile.TemporaryDirectory() as folder:
        databases.unpack(arguments.archive, folder)
        halves = {half.name: half for half in mirrors.halves(arguments.bin, folder)}
        for name, recorded in report.items():
            half = halves[name]
            mirror_opens_at_any_address(half, recorded)
            starts_with_its_last_good_settings(half, recorded["record"], recorded["node_ids"])
            later_position_refuses_it(half, recorded["record"])
            if node_ids := recorded["node_ids"]:
                new_disk_gets_the_same_ids(half, recorded["record"], node_ids)
                metadata_decides(half, recorded["record"], node_ids[::-1])


if __name__ == "__main__":
    main("compat/stored-mirror", test)
