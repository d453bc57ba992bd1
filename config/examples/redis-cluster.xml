<?xml version="1.0" encoding="UTF-8"?>
<!-- Redis Cluster with four shards on two machines. clusterd decides which server of each shard is the primary.
     Clients connect to the nodes' own addresses, so link="2" selects the network that clients can reach.
     See docs/reference/redis-recipes.md. -->
<cluster name="shop" version="1">
  <node name="alpha"> <link address="192.168.50.1"/> <link address="10.0.0.11"/> </node>
  <node name="beta">  <link address="192.168.50.2"/> <link address="10.0.0.12"/> </node>
  <quorum disk="/dev/disk/by-id/scsi-36001405a"/>

  <group name="shard1" preferred="alpha">
    <redis name="redis1" data="/var/lib/redis/shard1" port="7001" cluster-slots="0-4095" link="2"
           password-file="/etc/clusterd/secrets/redis"/>
  </group>

  <group name="shard2" preferred="beta">
    <redis name="redis2" data="/var/lib/redis/shard2" port="7002" cluster-slots="4096-8191" link="2"
           password-file="/etc/clusterd/secrets/redis"/>
  </group>

  <group name="shard3" preferred="alpha">
    <redis name="redis3" data="/var/lib/redis/shard3" port="7003" cluster-slots="8192-12287" link="2"
           password-file="/etc/clusterd/secrets/redis"/>
  </group>

  <group name="shard4" preferred="beta">
    <redis name="redis4" data="/var/lib/redis/shard4" port="7004" cluster-slots="12288-16383" link="2"
           password-file="/etc/clusterd/secrets/redis"/>
  </group>
</cluster>
