<?xml version="1.0" encoding="UTF-8"?>
<!-- twemproxy (nutcracker) in front of four Redis shards. The proxy runs on both nodes, and clients reach it at
     10.0.0.100:6379. docs/reference/redis-recipes.md has the file nutcracker.yml. -->
<cluster name="shop" version="1">
  <node name="alpha"> <link address="192.168.50.1"/> <link address="10.0.0.11"/> </node>
  <node name="beta">  <link address="192.168.50.2"/> <link address="10.0.0.12"/> </node>
  <quorum disk="/dev/disk/by-id/scsi-36001405a"/>

  <group name="proxy" preferred="alpha">
    <process name="nutcracker" command="/usr/sbin/nutcracker -c /etc/nutcracker/nutcracker.yml -a 127.0.0.1"
             runs="both" ready="tcp:6379"/>
    <ip-address name="proxy-ip" address="10.0.0.100/24" interface="eth0" depends="nutcracker"/>
  </group>

  <group name="shard1" preferred="alpha">
    <redis name="redis1" data="/var/lib/redis/shard1" port="7001" password-file="/etc/clusterd/secrets/redis"/>
    <ip-address name="shard1-ip" address="10.0.0.101/24" interface="eth0" depends="redis1"/>
  </group>

  <group name="shard2" preferred="beta">
    <redis name="redis2" data="/var/lib/redis/shard2" port="7002" password-file="/etc/clusterd/secrets/redis"/>
    <ip-address name="shard2-ip" address="10.0.0.102/24" interface="eth0" depends="redis2"/>
  </group>

  <group name="shard3" preferred="alpha">
    <redis name="redis3" data="/var/lib/redis/shard3" port="7003" password-file="/etc/clusterd/secrets/redis"/>
    <ip-address name="shard3-ip" address="10.0.0.103/24" interface="eth0" depends="redis3"/>
  </group>

  <group name="shard4" preferred="beta">
    <redis name="redis4" data="/var/lib/redis/shard4" port="7004" password-file="/etc/clusterd/secrets/redis"/>
    <ip-address name="shard4-ip" address="10.0.0.104/24" interface="eth0" depends="redis4"/>
  </group>
</cluster>
