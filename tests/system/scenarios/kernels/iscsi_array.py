"""A storage array with SCSI reservations: a third kernel with Linux's iSCSI target. Its disks are the files /host/NUMBER."""
from harness.kernel_client import KernelClient
from scenarios.kernels.steps import with_kernels

WITH_INITIATORS = with_kernels(*"open-iscsi udev multipath-tools sg3-utils fdisk xfsprogs lvm2 cryptsetup-bin tgt python3".split(),
                               storage="shared-disk", shared_disks=0)
IQN, PORTALS, MULTIPATH = "iqn.2020-01.example", ("10.0.0.14", "10.0.0.24"), "/dev/mapper/mpatha"
# The target "plain" has the disks 0 to 2, and the target "paths" has disk 3. The kernel saves registrations in /var/target.
EXPORT = f"""modprobe -a loop target_core_iblock iscsi_target_mod; mount -t configfs none /sys/kernel/config
ip address add {PORTALS[1]}/24 dev eth0; mkdir -p /host/pr /var/target; mount --bind /host /var/target
cd /sys/kernel/config/target; mkdir -p iscsi
for number in 0 1 2 3; do
  truncate -s '>320M' /host/$number; losetup /dev/loop$number /host/$number
  disk=$PWD/core/iblock_0/disk$number; mkdir -p $disk
  echo udev_path=/dev/loop$number >$disk/control; echo 1 >$disk/enable; echo ${{number}}000 >$disk/wwn/vpd_unit_serial
  [[ ! -e /host/pr/aptpl_${{number}}000 ]] || while read -r line; do
    case $line in
      PR_REG_START*) saved= ;;
      PR_REG_END*) printf %s "${{saved#,}}" >$disk/pr/res_aptpl_metadata ;;
      *=*) saved+=,$line ;;
    esac
  done </host/pr/aptpl_${{number}}000
  target=$PWD/iscsi/{IQN}:$([ $number = 3 ] && echo paths || echo plain)/tpgt_1
  mkdir -p $target/{{lun,acls/{IQN}:{{alpha,beta}}}}/lun_$number; ln -s $disk $target/lun/lun_$number/disk
  for each in $target/acls/*; do ln -s $target/lun/lun_$number $each/lun_$number/disk; done
done
cat core/iblock_0/disk0/pr/res_holder >/host/holder-at-boot
for target in iscsi/iqn*/tpgt_1; do
  mkdir $target/np/0.0.0.0:3260; echo 0 >$target/attrib/authentication; echo 1 >$target/enable
done"""
LOGIN_UNIT = """[Unit]
Before=clusterd.service
[Service]
Type=oneshot
ExecStart=bash -e /etc/iscsi/login
[Install]
WantedBy=multi-user.target
"""


def lun(number):
    return f"/dev/disk/by-path/ip-{PORTALS[0]}:3260-iscsi-{IQN}:plain-lun-{number}"


def switch_on(array):
    array.boot()
    array.shell(EXPORT)


def connect_array(pair, multipath=False):
    """Returns the array. The nodes must be new, and log in at each boot."""
    array = KernelClient(pair, "array")
    switch_on(array)
    logins = [f"plain -p {PORTALS[0]}", *(f"paths -p {portal}" for portal in PORTALS if multipath)]
    script = "".join(f"iscsiadm -m node -T {IQN}:{login} {action}\n" for login in logins for action in ("--op new", "--login"))
    script += f"udevadm wait --timeout 200 {lun(0)} {lun(1)} {lun(2)} {MULTIPATH * multipath}\n"
    for node in pair.both:
        node.at_boot = "modprobe -a sd_mod iscsi_tcp dm_mod" + " dm_multipath dm_service_time" * multipath
        node.write("/etc/iscsi/initiatorname.iscsi", f"InitiatorName={IQN}:{node.name}\n")
        node.write("/etc/multipath.conf", "defaults {\n find_multipaths yes\n user_friendly_names yes\n}\n")
        node.write("/etc/udev/rules.d/80-drivers.rules", "")
        node.write("/etc/iscsi/login", script)
        node.write("/etc/systemd/system/login.service", LOGIN_UNIT)
        node.sh("systemctl enable login; systemctl mask tgt open-iscsi systemd-udev-trigger lvm2-monitor" +
                " multipathd.{service,socket}" * (not multipath))
    return array
