"""`add filesystem` and enlarged disks, with real iSCSI, reservations and multipath. A third machine is the storage array."""
import json
import os
import shutil

from machines import PATH, Machine, Skip, wait_for
from pair import expect, new_pair, say

IDLE = '<dummy name="idle"/>'
# The target "plain" has the disks 0 to 2, and each node has one path to them. It has two paths to disk 3 of the target "paths".
ARRAY = """modprobe -a loop target_core_iblock iscsi_target_mod; mount -t configfs none /sys/kernel/config
cd /sys/kernel/config/target; mkdir -p iscsi /var/target/pr; mount -t tmpfs -o size=2G none /srv
for number in 0 1 2 3; do
  truncate -s 320M /srv/$number; losetup /dev/loop$number /srv/$number
  disk=$PWD/core/iblock_0/disk$number; mkdir -p $disk
  echo udev_path=/dev/loop$number >$disk/control; echo 1 >$disk/enable; echo ${number}0000000 >$disk/wwn/vpd_unit_serial
  target=iscsi/iqn.2020-01.example:$([ $number = 3 ] && echo paths || echo plain)/tpgt_1
  mkdir -p $target/lun/lun_$number; ln -s $disk $target/lun/lun_$number/disk
done
for target in iscsi/iqn*/tpgt_1; do
  mkdir $target/np/0.0.0.0:3260; echo 1 >$target/enable
  for setting in authentication=0 generate_node_acls=1 cache_dynamic_acls=1 demo_mode_write_protect=0; do
    echo ${setting#*=} >$target/attrib/${setting%=*}
  done
done"""
CONNECT = """modprobe -a sd_mod iscsi_tcp dm_multipath dm_service_time
echo InitiatorName=iqn.2020-01.example:$(uname -n) >/etc/iscsi/initiatorname.iscsi
echo 'defaults {\n find_multipaths yes\n user_friendly_names yes\n}' >/etc/multipath.conf
mkdir -p /etc/udev/rules.d; ln -sf /dev/null /etc/udev/rules.d/80-drivers.rules
/lib/systemd/systemd-udevd --daemon; iscsid; multipathd
for login in plain,198.51.100.3 paths,198.51.100.3 paths,192.0.2.3; do
  for action in '--op new' --login; do iscsiadm -m node -T iqn.2020-01.example:${login%,*} -p ${login#*,} $action; done
done"""
MULTIPATH = "/dev/mapper/mpatha"


def require_programs(*names):
    if missing := [name for name in names if not shutil.which(name, path=PATH)]:
        raise Skip(f"not installed: {', '.join(missing)} (run 'sudo packaging/install-deps --vm')")


def lun(number):
    return f"/dev/disk/by-path/ip-198.51.100.3:3260-iscsi-iqn.2020-01.example:plain-lun-{number}"


def connect(node):
    node.run(CONNECT)
    wait_for("the disks", lambda: node.succeeds(f"udevadm settle; ls {lun(0)} {lun(1)} {lun(2)} {MULTIPATH}"), 120, 1)


def refuse_harmful_disks(pair):
    add = "add filesystem --protection permit --mount /srv/x "
    pair.refuses(add + "/dev/ubdb --format ext4", "quorum disk")
    pair.refuses(add + "/dev/ubda --format ext4", "belongs to the machine")
    pair.refuses(add + lun(0), "add --format")
    pair.refuses(add + pair.alpha.run("echo /dev/$(ls /sys/block/dm-0/slaves | head -n 1)"), MULTIPATH)
    pair.refuses(add + "/dev/ubdc --format ext4", "not one shared disk")
    expect(not pair.alpha.succeeds("blkid -p /dev/ubdc || test -e /srv/x"), "the undo has left something")
    for node in pair.nodes:  # As in two clones of a virtual machine.
        node.run("mkfs.ext4 -q -U 0fc63daf-8483-4772-8e79-3d69d8477de4 /dev/ubdc")
    pair.refuses(add + "/dev/ubdc --format ext4", "never erases")
    pair.refuses("add filesystem /dev/ubdc --mount /srv/x --yes", "add --protection permit")
    pair.alpha.run("mkdir /srv/x; mount /dev/ubdc /srv/x; touch /srv/x/kept; echo '/dev/ubdc /srv/x ext4 noatime 0 2' >/etc/fstab")
    pair.refuses(add + "/dev/ubdc", "Run this command on alpha", pair.beta)
    pair.refuses(add + "/dev/ubdc", "not one shared disk")
    pair.alpha.run("test -e /srv/x/kept; grep ^/dev/ubdc /etc/fstab; umount /srv/x")


def take_over_a_mount(pair):
    pair.alpha.run(f"mkfs.xfs -q {lun(1)}; mkdir /srv/b; mount {lun(1)} /srv/b; echo kept >/srv/b/file")
    for node in pair.nodes:
        node.run(f"printf '# kept\\nUUID=%s /srv/b xfs noatime,nofail 0 0\\n' $(blkid -p -o value -s UUID {lun(1)}) >/etc/fstab")
    user = pair.alpha.run("sleep 600 </srv/b/file &>/dev/null & echo $!").strip()
    pair.refuses(f"add filesystem {lun(1)} --mount /srv/b", f"sleep ({user})")
    pair.alpha.run(f"kill {user}")
    pair.show(f"add filesystem {lun(1)} --mount /srv/b")
    pair.alpha.run("grep kept /srv/b/file; findmnt -O noatime /srv/b")
    for node in pair.nodes:
        node.run("grep -x '# kept' /etc/fstab; ! findmnt --fstab /srv/b")


def add_disks(pair):
    command = f"add filesystem $(realpath {lun(0)}) --mount /srv/a --format ext4"
    plan = json.loads(pair.ctl(command + " --dry-run --json 2>/dev/null"))
    expect(plan["protection"] == "reservation" and plan["device"].startswith("/dev/disk/by-id/wwn-"), f"the plan is {plan}")
    expect(not pair.alpha.succeeds(f"blkid -p {lun(0)} || test -e /srv/a"), "the dry run has changed something")
    pair.show(command)
    expect("Exclusive" in pair.beta.run(f"sg_persist --read-reservation {lun(0)}"), "the disk is not reserved")
    expect("Nothing to do" in pair.show(command), "the repeated command did something")
    take_over_a_mount(pair)
    pair.alpha.run(f"echo , | sfdisk -q {lun(2)}; udevadm settle")
    pair.beta.run(f"blockdev --rereadpt {lun(2)}; udevadm settle")
    pair.refuses(f"add filesystem {lun(2)} --mount /srv/a/c --format ext4", "partition table")
    pair.show(f"add filesystem {lun(2)}-part1 --mount /srv/a/c --format ext4 --protection permit")
    pair.show(f"add filesystem {MULTIPATH} --mount /srv/d --format xfs", pair.beta)


def megabytes(node, device):
    return int(node.run(f"blockdev --getsize64 {device}")) >> 20


def enlarge(array, owner, size):
    """The administrator forgets the standby."""
    for number in range(4):
        array.run(f"truncate -s {size}M /srv/{number}; losetup --set-capacity /dev/loop{number}")
    owner.run("for each in /sys/block/sd*/device/rescan; do echo 1 >$each; done; multipathd resize map mpatha")
    owner.run(f"echo ,+ | sfdisk -q --no-reread --no-tell-kernel -N 1 {lun(2)}; partx --update {lun(2)}")
    owner.run(f"resize2fs {lun(0)}; resize2fs {lun(2)}-part1; xfs_growfs /srv/b; xfs_growfs /srv/d")


def grow_disks(pair, array):
    devices, mounts = (lun(0), lun(1), lun(2) + "-part1", MULTIPATH), "/srv/a /srv/b /srv/a/c /srv/d"
    enlarge(array, pair.alpha, 400)
    pair.alpha.run(f"for each in {mounts}; do fsfreeze --freeze $each; fsfreeze --unfreeze $each; done")
    pair.show("check-standby")
    expect(all(megabytes(pair.beta, each) > 390 for each in devices), "the standby has not rescanned every disk")
    enlarge(array, pair.alpha, 500)
    pair.alpha.run(f"for each in {mounts}; do echo grown >$each/late; sync $each/late; done")
    say(f"beta sees {[megabytes(pair.beta, each) for each in devices]} MiB")
    expect(megabytes(pair.beta, lun(1)) == 400, "the takeover has nothing to rescan")
    pair.alpha.cut_power()
    pair.await_owner(pair.beta)
    pair.beta.run(f"for each in {mounts}; do grep grown $each/late; done")
    expect(all(megabytes(pair.beta, each) > 490 for each in devices), "the takeover has not rescanned every disk")
    pair.show("status")
    pair.alpha.power_on()
    pair.alpha.await_boot()
    connect(pair.alpha)
    pair.start_daemon(pair.alpha)
    wait_for("alpha to join", lambda: pair.beta.succeeds("clusterctl check-standby"), 120, 3)
    array.run("truncate -s 700M /srv/3; losetup --set-capacity /dev/loop3")
    pair.show("grow d-data")
    expect(all(megabytes(node, MULTIPATH) == 700 for node in pair.nodes), "grow has not rescanned the paths")


def shared_disks(arguments):
    require_programs("iscsiadm", "multipathd", "udevadm", "sg_persist", "sfdisk", "mkfs.xfs")
    with new_pair(arguments.bin, resources=IDLE, permit_s=12, spare_disk=32 << 20, memory="512M") as pair:
        array = Machine(pair.room, "array", 3, memory="768M")
        try:
            array.power_on()
            pair.start("true")
            array.await_boot()
            array.run(ARRAY)
            for node in pair.nodes:
                connect(node)
            refuse_harmful_disks(pair)
            add_disks(pair)
            grow_disks(pair, array)
        finally:
            array.cut_power()


def truncated_disk(arguments):
    """A disk of User-Mode Linux keeps its size until the next boot, so no rescan helps."""
    with new_pair(arguments.bin, resources=IDLE, permit_s=8, shared_disk=64 << 20) as pair:
        pair.start("true")
        pair.show("add filesystem /dev/ubdc --mount /srv/a --format ext4 --protection permit")
        pair.beta.run("sync")
        pair.beta.cut_power()
        os.truncate(pair.room / "common.img", 96 << 20)
        pair.power_on(pair.beta)
        wait_for("the move", lambda: pair.alpha.succeeds("clusterctl move app beta"), 120, 3)
        pair.beta.run("resize2fs /dev/ubdc")
        pair.beta.attempt("clusterctl check-standby")
        expect("sees only 64.0 MiB" in " ".join(pair.show("status || true").split()), "the standby's small disk is not reported")
        pair.beta.cut_power()
        journal = pair.shared / "alpha.journal"
        wait_for("the takeover to fail", lambda: "(/dev/ubdc at /srv/a): the filesystem has" in journal.read_text(), 90, 1)
        expect("fsck" not in pair.show("status || true") + journal.read_text(), "a check was run or advised")
