<?xml version="1.0" encoding="UTF-8"?>
<!-- A Redis primary with its replica, in the layout of Debian's package. No shared disk is needed for the data.
     Create the password file on both nodes.

     Clients write to 10.0.0.100. The address 10.0.0.101 is for reads: it is on the replica's node, and moves to the primary
     while no replica is current. docs/reference/types/redis.md describes which writes a failover can lose. -->
<cluster name="shop" version="1">
  <node name="alpha"> <link address="192.168.50.1"/> <link address="10.0.0.11"/> </node>
  <node name="beta">  <link address="192.168.50.2"/> <link address="10.0.0.12"/> </node>
  <quorum disk="/dev/disk/by-id/scsi-36001405a"/>

  <group name="cache" preferred="alpha">
    <redis name="cache-db" data="/var/lib/redis" config="/etc/redis/redis.conf" password-file="/etc/clusterd/secrets/redis"/>
    <ip-address name="cache-ip" address="10.0.0.100/24" interface="eth0" depends="cache-db"/>
  </group>

  <group name="cache-reads" follows-replica="cache-db">
    <ip-address name="cache-read-ip" address="10.0.0.101/24" interface="eth0"/>
  </group>
</cluster>
