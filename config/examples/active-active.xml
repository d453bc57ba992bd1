<?xml version="1.0" encoding="UTF-8"?>
<!-- Two groups, so that both nodes are active: the web server prefers alpha, and the cache prefers beta. If one node is lost, the other runs
     both. When the node returns, `apart` and `failback` separate the groups again at night. -->
<cluster name="shop" version="1">
  <node name="alpha"> <link address="192.168.50.1"/> <link address="10.0.0.11"/> </node>
  <node name="beta">  <link address="192.168.50.2"/> <link address="10.0.0.12"/> </node>
  <quorum disk="/dev/disk/by-id/scsi-36001405a"/>
  <network name="office" interface="eth0" ping="10.0.0.254"/>

  <group name="web" preferred="alpha" apart="cache" failback="22:00-05:00">
    <ip-address name="web-ip" address="10.0.0.100/24" interface="eth0"/>
    <service name="web-server" unit="nginx.service" stop-signal="TERM" depends="web-ip">
      <health type="http" url="http://10.0.0.100/"/>
    </service>
  </group>

  <group name="cache" preferred="beta" failback="22:00-05:00">
    <ip-address name="cache-ip" address="10.0.0.102/24" interface="eth0"/>
    <service name="cache-server" unit="redis-server.service" depends="cache-ip">
      <health type="redis" address="10.0.0.102"/>
    </service>
  </group>
</cluster>
