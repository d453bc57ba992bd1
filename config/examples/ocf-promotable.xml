<?xml version="1.0" encoding="UTF-8"?>
<!-- Two promotable OCF agents from the package resource-agents, with the same parameters as in Pacemaker. Each agent runs on both
     nodes, and is promoted on the owner of its group. docs/reference/types/ocf.md describes how to prepare the servers. -->
<cluster name="shop" version="1">
  <node name="alpha"> <link address="192.168.50.1"/> <link address="10.0.0.11"/> </node>
  <node name="beta">  <link address="192.168.50.2"/> <link address="10.0.0.12"/> </node>
  <quorum disk="/dev/disk/by-id/scsi-36001405a"/>
  <network name="office" interface="eth0" ping="10.0.0.254"/>

  <!-- The replica connects to the primary by the node's name, so "alpha" and "beta" must resolve on both nodes.
       redis.conf needs the line "replicaof no-such-master 6379", so that Redis starts read-only. -->
  <group name="cache" preferred="alpha">
    <ocf name="redis" agent="heartbeat:redis" promotable="yes">
      <param name="wait_last_known_master" value="true"/>
    </ocf>
    <ip-address name="cache-ip" address="10.0.0.102/24" interface="eth0" depends="redis"/>
  </group>

  <!-- The server depends on the replication address, so that the replica receives the last writes during a move. -->
  <group name="db" preferred="beta">
    <ip-address name="replication-ip" address="192.168.50.100/24" interface="eth1"/>
    <ocf name="pg" agent="heartbeat:pgsql" promotable="yes" depends="replication-ip">
      <param name="pgctl" value="/usr/lib/postgresql/15/bin/pg_ctl"/>
      <param name="pgdata" value="/srv/pg/main"/>
      <param name="tmpdir" value="/srv/pg/tmp"/>
      <param name="rep_mode" value="sync"/>
      <param name="node_list" value="alpha beta"/>
      <param name="master_ip" value="192.168.50.100"/>
    </ocf>
    <ip-address name="db-ip" address="10.0.0.101/24" interface="eth0" depends="pg"/>
  </group>
</cluster>
