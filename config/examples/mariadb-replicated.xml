<?xml version="1.0" encoding="UTF-8"?>
<!-- MariaDB without a shared data disk: a primary and a replica in the layout of Debian's package. On both nodes,
     write the same password into the password file. With row logging, each large table needs a primary key.
     Replication uses the first link. docs/reference/types/mariadb.md does all this with one command. -->
<cluster name="shop" version="1">
  <node name="alpha"> <link address="192.168.50.1"/> <link address="10.0.0.11"/> </node>
  <node name="beta">  <link address="192.168.50.2"/> <link address="10.0.0.12"/> </node>
  <quorum disk="/dev/disk/by-id/scsi-36001405a"/>

  <group name="data" preferred="alpha">
    <mariadb name="db" password-file="/etc/clusterd/secrets/mariadb" binlog-format="row"/>
    <ip-address name="db-ip" address="10.0.0.100/24" interface="eth0" depends="db"/>
  </group>
</cluster>
