<?xml version="1.0" encoding="UTF-8"?>
<!-- PostgreSQL without a shared disk: the primary runs on the group's owner, and a synchronous replica runs on the other node.
     On both nodes, write the same password in /etc/clusterd/secrets/pg.
     clusterd creates the replica. docs/jobs/database.md does all this with one command. -->
<cluster name="shop" version="1">
  <node name="alpha"> <link address="192.168.50.1"/> <link address="10.0.0.11"/> </node>
  <node name="beta">  <link address="192.168.50.2"/> <link address="10.0.0.12"/> </node>
  <quorum disk="/dev/disk/by-id/scsi-36001405a"/>
  <network name="office" interface="eth0" ping="10.0.0.254"/>

  <group name="db" preferred="alpha">
    <postgres name="pg" cluster="15/main" password-file="/etc/clusterd/secrets/pg">
      <restart limit="2" period="15min"/>
    </postgres>
    <ip-address name="db-ip" address="10.0.0.101/24" interface="eth0" depends="pg"/>
  </group>
</cluster>
