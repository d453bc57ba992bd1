"""What an administrator does with a mirror in a file, while a writer uses it."""
import os
import re

from machines import wait_for
from pair import DATA, FILE, VOLUME, expect, new_pair, say


def start_with_data(pair, size="64M"):
    pair.start()
    pair.await_writes(pair.alpha)
    pair.add_data(size)
    pair.await_writes(pair.alpha)


def fail_over(pair, owner):
    owner.cut_power()
    pair.await_writes(pair.other(owner))
    say(f"{owner.name} lost its power, and {pair.other(owner).name} has all {pair.checker.acknowledged()} acknowledged writes")


def failover(arguments):
    # A busy host can stop a machine for many seconds.
    with new_pair(arguments.bin, permit_s=15) as pair:
        start_with_data(pair)
        pair.await_mirror()
        for node in pair.nodes:
            direct = node.run("losetup --noheadings --output DIO $(readlink /dev/clusterd/app-volume)")
            expect(direct.strip() == "1", f"{node.name} does not use direct I/O")
        expect(not pair.alpha.succeeds(f"fstrim {VOLUME}"), "the mirror takes discards")
        wait_for("files without holes", lambda: not any(map(pair.missing_bytes, pair.nodes)), 180, 5)
        fail_over(pair, pair.alpha)


def size_of(node, mount):
    return int(node.run(f"df --output=size -BM {mount} | tail -n 1").strip(" M\n"))


def grow_files(pair):
    pair.refuses("grow stores --size 32M", "cannot shrink")
    pair.refuses("grow stores --size 9G", "can spare only")
    expect("Nothing to do" in pair.show("grow stores"), "there was nothing to grow")
    pair.show("grow stores --size 256M", pair.beta)
    expect("Nothing to do" in pair.show("grow stores --size 256M"), "the repeated command did something")
    expect(size_of(pair.alpha, DATA) > 220, "the filesystem has not grown")
    pair.alpha.run(f"dd if=/dev/urandom of={DATA}/large bs=1M count=100 conv=fsync; md5sum {DATA}/large >/host/large.md5")
    wait_for("files without holes", lambda: not any(map(pair.missing_bytes, pair.nodes)), 120, 5)
    # As after a power cut in the middle of `grow`, the file is larger than DRBD knows.
    pair.alpha.run(f"fallocate -l 300M {FILE}; sync")
    fail_over(pair, pair.alpha)
    pair.beta.run("md5sum -c /host/large.md5")
    pair.power_on(pair.alpha)
    pair.await_mirror()
    pair.show("grow app-volume-disk --size 300M")
    pair.ctl("move app alpha")
    pair.await_writes(pair.alpha)


def grow_disks(pair):
    for node in pair.nodes:
        node.run("truncate -s 320M /var/lib/clusterd-data/spare; losetup /dev/loop5 /var/lib/clusterd-data/spare")
    pair.alpha.run("echo 'global { usage-count no; } common { disk { c-plan-ahead 0; resync-rate 50M; } }' >/host/fast.conf")
    for node in pair.nodes:
        node.run("cp /host/fast.conf /etc/drbd.d/global_common.conf")
    pair.show("add mirror /dev/loop5 --mount /srv/spare --type xfs --group spare")
    wait_for("the first synchronisation", lambda: pair.beta.run("cat /proc/drbd").count("UpToDate/UpToDate") == 2, 300, 2)
    pair.alpha.run("truncate -s 400M /var/lib/clusterd-data/spare")
    expect("Nothing to do" in pair.show("grow spare-data"), "only one disk was enlarged")
    pair.beta.run("truncate -s 400M /var/lib/clusterd-data/spare")
    before = size_of(pair.alpha, "/srv/spare")
    pair.show("grow spare-data")
    expect(size_of(pair.alpha, "/srv/spare") > before + 70, "xfs has not grown")
    wait_for("the copy of the new part", lambda: pair.beta.run("cat /proc/drbd").count("UpToDate/UpToDate") == 2, 300, 2)


def grow_shared_disk(pair):
    """Each node reaches the shared disk through a loop device, whose limit is the size that the node sees."""
    def show_size(node, size):
        node.run(f"/usr/bin/python3 -c \"import fcntl; disk = open('/dev/loop6'); status = bytearray(232); "
                 f"fcntl.ioctl(disk, 0x4C05, status); status[32:40] = ({size} << 20).to_bytes(8, 'little'); "
                 f"fcntl.ioctl(disk, 0x4C04, status)\"")

    for node in pair.nodes:
        node.run("mkdir /srv/common; losetup --direct-io=on --sizelimit 64M /dev/loop6 /dev/ubdc")
    group = ('<group name="common" preferred="alpha"><filesystem name="common-data" device="/dev/loop6" mount="/srv/common" '
             'type="ext4" protection="permit"/></group>')
    pair.alpha.run("mkfs.ext4 -q -b 4096 /dev/loop6; "
                   f"clusterctl show config | sed 's|</cluster>|{group}&|' | clusterctl apply - --yes")
    wait_for("the shared filesystem", lambda: pair.alpha.succeeds("mountpoint /srv/common"), 120, 1)
    show_size(pair.alpha, 128)
    pair.refuses("grow common-data", "only 64.0 MiB on beta")
    show_size(pair.beta, 128)
    pair.show("grow common-data", pair.beta)
    pair.ctl("move common beta")
    expect(size_of(pair.beta, "/srv/common") > 100, "the shared filesystem has not grown")


def growth(arguments):
    with new_pair(arguments.bin, shared_disk=128 << 20) as pair:
        start_with_data(pair)
        expect((pair.shared / "alpha.log").read_text().count("found") == 2, "the writer should be restarted once")
        for part in (grow_files, grow_disks, grow_shared_disk):
            part(pair)
            pair.await_writes()


def lost_file(arguments):
    """Holes are filled, a deleted file is restored, and a release keeps one copy of the data."""
    with new_pair(arguments.bin, order="listed") as pair:
        pair.start()
        pair.refuses(f"add data {DATA} --storage mirror --size 9G", "can spare only")
        pair.beta.run("mount -t tmpfs none /var/lib/clusterd-data")
        pair.refuses(f"add data {DATA} --storage mirror", "not on ext4 or xfs")
        pair.beta.run("umount /var/lib/clusterd-data")
        expect("restarts writer" in " ".join(pair.add_data().split()), "the plan does not name the restart")
        pair.beta.run(f"fallocate --punch-hole --offset 60M --length 1M {FILE}")  # The filesystem has not used that part.
        wait_for("files without holes", lambda: not any(map(pair.missing_bytes, pair.nodes)), 120, 5)
        pair.beta.run(f"rm {FILE}; sync")
        pair.beta.cut_power()
        pair.power_on(pair.beta)
        wait_for("a warning", lambda: "mirror restore" in pair.alpha.attempt("clusterctl status")[1], 120, 3)
        say(pair.alpha.attempt("clusterctl status")[1])
        pair.show("mirror restore")
        pair.await_mirror()
        pair.ctl("move app beta")
        pair.await_writes(pair.beta)
        pair.show("remove app")
        pair.show("mirror release app-volume")
        pair.beta.run(f"test ! -e {FILE}; test -z \"$(losetup)\"")
        pair.alpha.run(f"test -z \"$(losetup)\"; e2fsck -fn {FILE}; mount -o loop {FILE} /mnt; ls /mnt/clusterd-data/*/files/mail")


def reboot_both(pair):
    for node in pair.nodes:
        os.truncate(node.console, 0)
        node.run("{ sleep 2; systemctl poweroff; } &")
    wait_for("the shutdown", lambda: not any(node.is_on() for node in pair.nodes), 300, 1)
    for node in pair.nodes:
        console = node.console.read_text(errors="replace")
        expect("Terminating drbd" in console and "Diskless" in console, f"{node.name} has not stopped DRBD:\n{console[-3000:]}")
    pair.power_on(*pair.nodes)
    owner = pair.await_writes()
    pair.await_mirror()
    say("both nodes have rebooted")
    return owner


def replace_node(pair, lost):
    survivor, screen = pair.other(lost), pair.shared / "screen"
    lost.install()
    lost.power_on()
    lost.await_boot()
    survivor.run(f"{{ set +e; clusterctl replace-node {lost.name} --join --yes; echo \"exit $?\"; }} &>/host/screen &")
    command = wait_for("the command to join", lambda: re.search(r"clusterctl join .*|exit \d+", screen.read_text()), 300, 1)[0]
    expect(command.startswith("clusterctl"), screen.read_text())
    lost.run(f"{command} &>/host/joining &")
    status = wait_for("the replacement", lambda: re.search(r"^exit (\d+)", screen.read_text(), re.MULTILINE), 900, 1)[1]
    say(screen.read_text())
    expect(status == "0", "the replacement failed")


def machines_change(arguments):
    """With systemd: both nodes reboot, and a blank machine replaces the owner."""
    with new_pair(arguments.bin, systemd=True, permit_s=15, memory="512M") as pair:
        start_with_data(pair)
        owner = reboot_both(pair)
        fail_over(pair, owner)
        replace_node(pair, owner)
        pair.await_mirror()
        fail_over(pair, pair.await_writes())
