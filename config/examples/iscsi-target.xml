<?xml version="1.0" encoding="UTF-8"?>
<!-- An iSCSI target that exports a logical volume. tgt runs in user space, so the target ends with the permit to run resources.
     See docs/reference/recipes.md for /etc/clusterd/targets.conf. -->
<cluster name="san" version="1">
  <node name="alpha"> <link address="192.168.50.1"/> <link address="10.0.0.11"/> </node>
  <node name="beta">  <link address="192.168.50.2"/> <link address="10.0.0.12"/> </node>
  <quorum disk="/dev/disk/by-id/scsi-36001405a"/>

  <group name="san" preferred="alpha">
    <disk name="san-disk" device="/dev/disk/by-id/scsi-36001405b" protection="reservation"/>
    <lvm name="san-volumes" volume-group="san" logical-volume="lun1" depends="san-disk"/>
    <process name="san-daemon" command="/usr/sbin/tgtd --foreground" ready="tcp:3260" stop-signal="KILL" depends="san-volumes"/>
    <script name="san-target" depends="san-daemon"
            start="/usr/sbin/tgt-admin --execute --conf /etc/clusterd/targets.conf"
            stop="sh -c 'tgtadm --mode target --op delete --force --tid 1 || ! tgtadm --mode target --op show --tid 1'"
            status="sh -c 'tgtadm --mode target --op show | grep -q /dev/san/lun1 || exit 3'"/>
    <!-- The address starts last and stops first, so that no initiator ever reaches a target without its disk. -->
    <ip-address name="san-ip" address="10.0.0.100/24" interface="eth0" depends="san-target"/>
  </group>
</cluster>
