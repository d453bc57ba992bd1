<?xml version="1.0" encoding="UTF-8"?>
<!-- OCF agents from the package resource-agents, with the same parameters as in Pacemaker. For addresses and filesystems, prefer clusterd's
     own types, which are also stopped when a node hangs and its permit expires. Processes that an agent starts are killed with its cgroup. -->
<cluster name="shop" version="1">
  <node name="alpha"> <link address="192.168.50.1"/> <link address="10.0.0.11"/> </node>
  <node name="beta">  <link address="192.168.50.2"/> <link address="10.0.0.12"/> </node>
  <quorum disk="/dev/disk/by-id/scsi-36001405a"/>
  <network name="office" interface="eth0" ping="10.0.0.254"/>

  <group name="web" preferred="alpha">
    <ip-address name="web-ip" address="10.0.0.100/24" interface="eth0"/>
    <ocf name="web-server" agent="heartbeat:nginx" depends="web-ip">
      <param name="configfile" value="/etc/nginx/nginx.conf"/>
      <health type="http" url="http://10.0.0.100/"/>
    </ocf>
  </group>

  <group name="db" preferred="alpha">
    <filesystem name="db-data" device="/dev/disk/by-id/scsi-36001405b" mount="/srv/pg" type="ext4" options="noatime" protection="permit"/>
    <ip-address name="db-ip" address="10.0.0.101/24" interface="eth0"/>
    <ocf name="db-server" agent="heartbeat:pgsql" depends="db-data db-ip">
      <param name="pgctl" value="/usr/lib/postgresql/15/bin/pg_ctl"/>
      <param name="psql" value="/usr/bin/psql"/>
      <param name="pgdata" value="/srv/pg/main"/>
      <param name="socketdir" value="/var/run/postgresql"/>
      <health type="tcp" address="10.0.0.101" port="5432"/>
    </ocf>
  </group>
</cluster>
