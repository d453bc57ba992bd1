<?xml version="1.0" encoding="UTF-8"?>
<!-- Two servers without a shared disk. DRBD replicates their local disks, and an HTTP witness on a third machine provides the third vote.
     See docs/reference/types/mirror.md for `clusterctl add mirror`, and docs/reference/third-vote.md for the witness. -->
<cluster name="office" version="1">
  <node name="alpha"> <link address="192.168.50.1"/> <link address="10.0.0.11"/> </node>
  <node name="beta">  <link address="192.168.50.2"/> <link address="10.0.0.12"/> </node>
  <quorum url="https://witness.example.com/clusterd/office"/>

  <group name="files" preferred="alpha">
    <mirror name="files-disk" drbd="r0"/>
    <filesystem name="files-data" device="/dev/drbd0" mount="/srv/files" type="ext4" depends="files-disk"/>
    <ip-address name="files-ip" address="10.0.0.100/24" interface="eth0"/>
    <file-share name="files-share" protocol="smb" path="/srv/files" depends="files-data files-ip"/>
  </group>
</cluster>
