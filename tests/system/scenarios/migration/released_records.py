"""Boots the current programs on the records that began with version 0.6.0. See docs/internals/compatibility.md.

The fixture "identities" has an enabled unit, a filesystem's identity and the version of its data. The fixture "grown" has a
mirror that has grown, and a half that its former owner has released."""
import pathlib

import pytest

from harness.application import options_for
from harness.network import switch_drops
from harness.protect_steps import audit, await_all_well, findings, install, move, protect, settle, store
from scenarios.kernels.mirror_life import size_of
from scenarios.kernels.steps import app, await_mirror, await_owner, start, succeeds
from scenarios.migration.released_pairs import RECORDS, WITH_DRBD, of_each_release, pack, unpack
from scenarios.units.notes import Notes, publish
from tools import run, wait_for

WITH_NOTES = pytest.mark.pair(**options_for(Notes), installed=Notes.packages, storage="shared-disk", alike=True, short_timers=True)
REPLACED = ("etc/clusterd", "etc/notes", "etc/systemd/system", "etc/systemd/system.attached", "mnt/notes", "var/lib/clusterd",
            "var/lib/clusterd-data", "var/lib/notes")
RELEASE_RECORD = "/var/lib/clusterd/mirror-app-volume.released"
NOTES, GROWN_MIB = "/srv/notes", 100


@RECORDS
@WITH_NOTES
def test_record_identities(pair, tmp_path):
    """The XML names no UUID, as that of `add filesystem` would."""
    disk, notes = pair.unused_disks[0], Notes(pair, "10.0.0.101")
    pair.setup()
    for node in pair.both:
        node.sh("mkdir /mnt/notes")
    group = f'<group name="notes"><filesystem name="disk" device="{disk}" mount="/mnt/notes" type="ext4" protection="permit"/>'
    pair.alpha.clusterctl("apply --yes -",
                          input=pair.alpha.clusterctl("show config").replace("</cluster>", group + "</group></cluster>"))
    pair.alpha.clusterctl("move notes alpha")
    install(notes)
    protect(notes, "--group", "notes", "--storage", "disk", "--yes", "--no-test")
    notes.address = notes.service_address
    store(notes, "in-the-cluster")
    for node in (pair.beta, pair.alpha):
        move(notes, node)
        wait_for("the records", lambda: node.sh("cd /var/lib/clusterd; grep dev filesystems; grep notes data-versions.json"),
                 90, 1)
    await_all_well(pair)
    pair.alpha.clusterctl("offline notes")
    for node in reversed(pair.both):
        node.power_off()
        run(["tar", "--create", "--numeric-owner", "--file", tmp_path / f"{node.name}.tar", "--directory", node.root, *REPLACED])
    run(["e2image", "-raf", pair.disks[disk], tmp_path / "shared.img"])
    pack(pair, tmp_path, "identities")


@WITH_NOTES
@of_each_release("identities")
def test_identities(pair, archive, tmp_path):
    """While the machines are off, the disk gets another filesystem's UUID, and the application gets its second version."""
    (alpha, beta), disk = pair.both, pair.unused_disks[0]
    notes = Notes(pair, "10.0.0.101")
    notes.address, notes.words = notes.service_address, ["before-the-cluster", "in-the-cluster"]
    publish(pair.both, 2)
    for node in pair.both:
        node.sh("apt-get update; apt-get install -y notes")
        node.power_off()
        run(["rm", "-rf", *(f"{node.root}/{path}" for path in REPLACED)])
    unpack(pair, tmp_path, archive)
    for node in pair.both:
        run(["tar", "--extract", "--numeric-owner", "--file", tmp_path / f"{node.name}.tar", "--directory", node.root])
    run(["dd", f"if={tmp_path}/shared.img", f"of={pair.disks[disk]}", "bs=1M", "conv=notrunc,sparse"])
    uuid = run(["blkid", "--probe", "-o", "value", "-s", "UUID", pair.disks[disk]]).stdout.strip()
    run(["e2fsck", "-fp", pair.disks[disk]])
    run(["tune2fs", "-U", "random", pair.disks[disk]])
    pair.boot()
    for node in pair.both:
        assert node.sh("systemctl is-enabled notes") == "enabled\n"
        assert not succeeds(node, "systemctl is-active notes"), "the enabled unit has started at the boot"
    assert not succeeds(beta, "systemctl revert notes; systemctl start notes; systemctl is-active notes")

    wait_for("the nodes to join", lambda: all(node.status()["role"] == "joined" for node in pair.both), 120, 1)
    with pair.expecting("failover"):
        assert "uuid=" in alpha.clusterctl("online notes", code=1)
        assert not alpha.mounted_shared_disks() and not beta.mounted_shared_disks()
        alpha.clusterctl("offline notes")
    for node in pair.both:  # Each has its own cache of the disk.
        node.sh(f"blockdev --flushbufs {disk}; e2fsck -fp {disk}; tune2fs -U {uuid} {disk}; blockdev --flushbufs {disk}")
    alpha.clusterctl("online notes")

    owner = pair.await_online("notes")
    assert "notes 1, but" in wait_for("the warning", lambda: findings(owner, "data-version"), 120, 1)[0]["message"]
    owner.clusterctl("update --migrate notes")
    move(notes, pair.other(owner))
    audit(notes)
    assert notes.read().count("migrated to 2") == 1


@RECORDS
@WITH_DRBD
def test_record_grown(pair, tmp_path):
    """Alpha is frozen until beta has taken over, and then cannot reach beta."""
    alpha, beta = pair.both
    alpha.sh(f"mkdir {NOTES}")
    start(pair, app())
    alpha.clusterctl("apply --new-defaults")
    alpha.clusterctl(f"add data {NOTES} --group app --storage mirror --size 64M --name notes")
    await_mirror(pair)
    alpha.sh(f"""fallocate -l 40M {NOTES}/large; sync
                 clusterctl show config | sed 's/grow="no"/grow="yes"/' | clusterctl apply - --yes""")
    wait_for("the growth", lambda: size_of(alpha, NOTES) > GROWN_MIB, 240, 2)
    await_mirror(pair)
    settle(alpha)
    freezer = pathlib.Path(alpha.payload(), "cgroup.freeze")
    freezer.write_text("1")
    with pair.expecting("takeover", "permit-ended", "taken-over-while-running", "two-owners", "crash"), \
         switch_drops('iifname "alpha*" oifname "beta*"', 'iifname "beta*" oifname "alpha*"'):
        await_owner(beta)
        beta.sh(f"echo kept >{NOTES}/word")
        freezer.write_text("0")
        wait_for("the release", lambda: succeeds(alpha, f"test -e {RELEASE_RECORD}"), 240, 2)
        beta.clusterctl("offline app")
        for node in pair.both:
            node.sh(f"systemctl stop clusterd; drbdadm down all; cd /; tar --create --sparse --file /host/{node.name}.tar "
                    "etc/clusterd etc/drbd.d var/lib/clusterd var/lib/clusterd-data --no-recursion srv")
            run(["cp", node.shared / f"{node.name}.tar", tmp_path])
    pack(pair, tmp_path, "grown")


@WITH_DRBD
@of_each_release("grown")
def test_grown(pair, archive, tmp_path):
    """DRBD sees a split brain, which only the record of the release resolves."""
    alpha, beta = pair.both
    unpack(pair, tmp_path, archive)
    for node in pair.both:
        run(["tar", "--extract", "--file", tmp_path / f"{node.name}.tar", "--directory", node.root])
        node.sh(f"mkdir -p {NOTES}")
    assert succeeds(alpha, f"test -e {RELEASE_RECORD}")
    pair.install_and_boot()
    for node in pair.both:
        node.start_clusterd()
    wait_for("the nodes to join", lambda: all(node.status()["role"] == "joined" for node in pair.both), 120, 2)
    beta.clusterctl("online app")
    await_mirror(pair)
    assert "Split-Brain detected" in alpha.sh("dmesg")
    settle(beta)
    beta.clusterctl("move app alpha")
    assert alpha.sh(f"cat {NOTES}/word") == "kept\n"
    assert size_of(alpha, NOTES) > GROWN_MIB
    alpha.sh(f"fallocate -l 50M {NOTES}/larger")
    wait_for("a further growth", lambda: size_of(alpha, NOTES) > 2 * GROWN_MIB, 240, 2)
