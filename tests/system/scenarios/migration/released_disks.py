"""Boots the current programs on a shared disk's position, which began with version 0.7.0. See docs/internals/compatibility.md."""
import pytest

from harness.protect_steps import await_all_well, findings
from scenarios.classic.office import pair_on_one_disk
from scenarios.migration.released_pairs import RECORDS, of_each_release, pack, unpack
from tools import run, wait_for

pytestmark = pytest.mark.pair(stage="off", short_timers=True)
DISK, REPLACED = "/dev/disk/by-id/scsi-data", ("etc/clusterd", "var/lib/clusterd", "srv/x")


@RECORDS
def test_record_disk(pair, tmp_path):
    """The fixture has the disk twice. Both images have one UUID, so only the position shows which is older."""
    alpha = pair.alpha
    image = pair_on_one_disk(pair, "ext4", "0.7")
    for age in ("older", "newer"):
        alpha.clusterctl("online notes")
        await_all_well(pair)
        alpha.sh(f"echo {age} >/srv/x/word")
        known = alpha.sh("cat /var/lib/clusterd/disk-positions")
        alpha.clusterctl("offline notes")
        wait_for("the position on both nodes", lambda known=known: len(
            {node.sh("cat /var/lib/clusterd/disk-positions") for node in pair.both} | {known}) == 2, 60, 1)
        run(["e2image", "-raf", image, tmp_path / f"{age}.img"])
    for node in reversed(pair.both):
        node.power_off()
        run(["tar", "--create", "--numeric-owner", "--file", tmp_path / f"{node.name}.tar", "--directory", node.root, *REPLACED])
    pack(pair, tmp_path, "disk")


@of_each_release("disk")
def test_disk(pair, archive, tmp_path):
    alpha, beta = pair.both
    image = pair.add_disk(DISK, "300M")
    pair.install_and_boot()
    for node in pair.both:
        node.systemctl("enable", "clusterd")
        node.power_off()
        run(["rm", "-rf", *(f"{node.root}/{path}" for path in REPLACED)])
    unpack(pair, tmp_path, archive)
    for node in pair.both:
        run(["tar", "--extract", "--numeric-owner", "--file", tmp_path / f"{node.name}.tar", "--directory", node.root])

    def insert(age):
        run(["dd", f"if={tmp_path}/{age}.img", f"of={image}", "bs=1M", "conv=notrunc"])
        for node in pair.both:  # Each has its own cache of the disk.
            run(["blockdev", "--flushbufs", node.devices[DISK]])

    insert("older")
    pair.boot()
    wait_for("the nodes to join", lambda: all(node.status()["role"] == "joined" for node in pair.both), 120, 1)
    with pair.expecting("failover"):
        alpha.clusterctl("online notes", code=None)
        wait_for("the refusal", lambda: "--accept-older" in str(findings(alpha, "resource-waiting")), 60, 1)
        alpha.clusterctl("offline notes")
    assert not alpha.mounted_shared_disks() and not beta.mounted_shared_disks()
    insert("newer")
    alpha.clusterctl("online notes", code=None)
    owner = pair.await_online("notes")
    assert owner.sh("cat /srv/x/word") == "newer\n"
