"""What an administrator does with a mirror in a file, while a writer uses it."""
import pathlib

from harness.output import say
from scenarios.kernels.steps import COMMON, await_mirror, await_status, refuses, succeeds, with_join
from scenarios.kernels.stores_group import (DATA, FILE, VOLUME, WITH_STORES, add_data, await_writes, fail_over, install_writer,
                                            start_with_data, start_writer)
from tools import wait_for

pytestmark = WITH_STORES


def has_holes(node):
    size, blocks = map(int, node.sh(f"stat -c '%s %b' {FILE}").split())
    return size > blocks * 512


def test_failover(pair):
    start_with_data(pair)
    await_mirror(pair)
    for node in pair.both:
        direct = node.sh("losetup --noheadings --output DIO $(readlink /dev/clusterd/app-volume)")
        assert direct.strip() == "1", f"{node.name} does not use direct I/O"
    assert not succeeds(pair.alpha, f"fstrim {VOLUME}"), "the mirror takes discards"
    wait_for("files without holes", lambda: not any(map(has_holes, pair.both)), 180, 5)
    fail_over(pair, pair.alpha)


def size_of(node, mount):
    return int(node.sh(f"df --output=size -BM {mount} | tail -n 1").strip(" M\n"))


def grow_files(pair):
    refuses(pair.alpha, "grow stores --size 32M", "cannot shrink")
    refuses(pair.alpha, "grow stores --size 9G", "can spare only")
    assert "Nothing to do" in pair.alpha.clusterctl("grow stores"), "there was nothing to grow"
    pair.beta.clusterctl("grow stores --size 256M")
    assert "Nothing to do" in pair.alpha.clusterctl("grow stores --size 256M"), "the repeated command did something"
    assert size_of(pair.alpha, DATA) > 220, "the filesystem has not grown"
    pair.alpha.sh(f"dd if=/dev/urandom of={DATA}/large bs=1M count=100 conv=fsync")
    checksum = pair.alpha.sh(f"md5sum {DATA}/large")
    wait_for("files without holes", lambda: not any(map(has_holes, pair.both)), 120, 5)
    # As after a power cut in the middle of `grow`, the file is larger than DRBD knows.
    pair.alpha.sh(f"fallocate -l 300M {FILE}; sync")
    fail_over(pair, pair.alpha)
    assert pair.beta.sh(f"md5sum {DATA}/large") == checksum
    pair.boot(pair.alpha)
    await_mirror(pair)
    pair.alpha.clusterctl("grow app-volume-disk --size 300M")
    pair.alpha.clusterctl("move app alpha")
    await_writes(pair, pair.alpha)


def grow_disks(pair):
    for node in pair.both:
        node.sh("truncate -s 320M /var/lib/clusterd-data/spare; losetup /dev/loop5 /var/lib/clusterd-data/spare")
        node.sh("echo 'common { disk { c-plan-ahead 0; resync-rate 50M; } }' >>/etc/drbd.d/global_common.conf")
    pair.alpha.clusterctl("add mirror /dev/loop5 --mount /srv/spare --type xfs --group spare")
    await_mirror(pair, 2)
    pair.alpha.sh("truncate -s 400M /var/lib/clusterd-data/spare")
    assert "Nothing to do" in pair.alpha.clusterctl("grow spare-data"), "only one disk was enlarged"
    pair.beta.sh("truncate -s 400M /var/lib/clusterd-data/spare")
    before = size_of(pair.alpha, "/srv/spare")
    pair.alpha.clusterctl("grow spare-data")
    assert size_of(pair.alpha, "/srv/spare") > before + 70, "xfs has not grown"
    await_mirror(pair, 2)


def grow_shared_disk(pair):
    """Each node reaches the shared disk through a loop device, whose limit is the size that the node sees."""
    def show_size(node, size):
        node.sh(f"/usr/bin/python3 -c \"import fcntl; disk = open('/dev/loop6'); status = bytearray(232); "
                f"fcntl.ioctl(disk, 0x4C05, status); status[32:40] = ({size} << 20).to_bytes(8, 'little'); "
                f"fcntl.ioctl(disk, 0x4C04, status)\"")

    for node in pair.both:
        node.sh(f"mkdir /srv/common; losetup --direct-io=on --sizelimit 64M /dev/loop6 {COMMON}")
    group = ('<group name="common" preferred="alpha"><filesystem name="common-data" device="/dev/loop6" mount="/srv/common" '
             'type="ext4" protection="permit"/></group>')
    pair.alpha.sh("mkfs.ext4 -q -b 4096 /dev/loop6; "
                  f"clusterctl show config | sed 's|</cluster>|{group}&|' | clusterctl apply - --yes")
    wait_for("the shared filesystem", lambda: succeeds(pair.alpha, "mountpoint /srv/common"), 120, 1)
    show_size(pair.alpha, 128)
    refuses(pair.alpha, "grow common-data", "only 64.0 MiB on beta")
    show_size(pair.beta, 128)
    pair.beta.clusterctl("grow common-data")
    pair.alpha.clusterctl("move common beta")
    assert size_of(pair.beta, "/srv/common") > 100, "the shared filesystem has not grown"


def test_growth(pair):
    pair.add_disk(COMMON, "128M")
    start_with_data(pair)
    assert (pair.alpha.shared / "writes").read_text().count("found") == 2, "the writer should be restarted once"
    for part in (grow_files, grow_disks, grow_shared_disk):
        part(pair)
        await_writes(pair)


def test_lost_file(pair):
    """Holes are filled, a deleted file is restored, and a release keeps one copy of the data."""
    start_writer(pair, order="listed")
    refuses(pair.alpha, f"add data {DATA} --storage mirror --size 9G", "can spare only")
    pair.beta.sh("mount -t tmpfs none /var/lib/clusterd-data")
    refuses(pair.alpha, f"add data {DATA} --storage mirror", "not on ext4 or xfs")
    pair.beta.sh("umount /var/lib/clusterd-data")
    assert "restarts writer" in " ".join(add_data(pair).split()), "the plan does not name the restart"
    pair.beta.sh(f"fallocate --punch-hole --offset 60M --length 1M {FILE}")  # The filesystem has not used that part.
    wait_for("files without holes", lambda: not any(map(has_holes, pair.both)), 120, 5)
    pair.beta.sh(f"rm {FILE}; sync")
    pair.beta.power_cut()
    pair.boot(pair.beta)
    await_status(pair.alpha, "mirror restore")
    pair.alpha.clusterctl("mirror restore")
    await_mirror(pair)
    pair.alpha.clusterctl("move app beta")
    await_writes(pair, pair.beta)
    pair.alpha.clusterctl("remove app")
    pair.alpha.clusterctl("mirror release app-volume")
    pair.beta.sh(f"test ! -e {FILE}; test -z \"$(losetup)\"")
    pair.alpha.sh(f"test -z \"$(losetup)\"; e2fsck -fn {FILE}; mount -o loop {FILE} /mnt; ls /mnt/clusterd-data/*/files/mail")


def reboot_both(pair):
    for node in pair.both:
        pathlib.Path(node.console).write_text("")
        node.sh("{ sleep 2; systemctl poweroff; } &>/dev/null &")
    wait_for("the shutdown", lambda: not any(node.on() for node in pair.both), 300, 1)
    for node in pair.both:
        console = node.console_tail(1000)
        assert "Terminating drbd" in console and "Diskless" in console, f"{node.name} has not stopped DRBD:\n{console[-3000:]}"
    with pair.expecting("takeover"):  # The node that is up first does not wait for the other.
        pair.boot(*pair.both)
        owner = await_writes(pair)
    await_mirror(pair)
    say("both nodes have rebooted")
    return owner


def test_machines_change(pair):
    """Both nodes reboot, and a blank machine replaces the owner."""
    start_with_data(pair)
    owner = reboot_both(pair)
    fail_over(pair, owner)
    blank = pair.replace(owner.name)
    install_writer(blank)
    pair.install_and_boot(blank)
    with_join(pair.other(blank), f"replace-node {blank.name}", blank)
    await_mirror(pair)
    fail_over(pair, await_writes(pair))
