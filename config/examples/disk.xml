<?xml version="1.0" encoding="UTF-8"?>
<!-- A database on a shared disk. The disk starts first, so clusterd verifies that it exists, responds and has the right UUID (see blkid -p)
     before anything is mounted. While the disk is reserved, it rejects all writes from the other node. -->
<cluster name="shop" version="1">
  <node name="alpha"> <link address="192.168.50.1"/> <link address="10.0.0.11"/> </node>
  <node name="beta">  <link address="192.168.50.2"/> <link address="10.0.0.12"/> </node>
  <quorum disk="/dev/disk/by-id/scsi-36001405a"/>

  <group name="db" preferred="alpha">
    <disk name="db-disk" device="/dev/disk/by-id/scsi-36001405b" uuid="0fc63daf-8483-4772-8e79-3d69d8477de4" protection="reservation"/>
    <filesystem name="db-data" device="/dev/disk/by-id/scsi-36001405b" mount="/srv/db" type="xfs" depends="db-disk">
      <health type="disk" path="/srv/db" min-free="5" every="10s" timeout="5s"/>
    </filesystem>
    <ip-address name="db-ip" address="10.0.0.101/24" interface="eth0"/>
    <service name="db-server" unit="postgresql@15-main.service" depends="db-data db-ip">
      <health type="tcp" address="10.0.0.101" port="5432" every="2s"/>
    </service>
  </group>
</cluster>
