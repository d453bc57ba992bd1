<?xml version="1.0" encoding="UTF-8"?>
<!-- A load balancer: HAProxy with a virtual IP address, in front of two web servers, one on each node. clusterd manages and moves only HAProxy
     and its address. The web servers (nginx.service, enabled at boot, Restart=on-failure) run on both nodes all the time, and HAProxy's own
     checks remove a server that does not respond. haproxy.cfg is the same on both nodes, and contains "bind 10.0.0.100:80",
     "server alpha 10.0.0.11:8080 check inter 500ms" and "server beta 10.0.0.12:8080 check inter 500ms". -->
<cluster name="shop" version="1">
  <node name="alpha"> <link address="192.168.50.1"/> <link address="10.0.0.11"/> </node>
  <node name="beta">  <link address="192.168.50.2"/> <link address="10.0.0.12"/> </node>
  <quorum disk="/dev/disk/by-id/scsi-36001405a"/>
  <network name="office" interface="eth0" ping="10.0.0.254"/>

  <group name="front" preferred="alpha">
    <ip-address name="front-ip" address="10.0.0.100/24" interface="eth0"/>
    <service name="front-proxy" unit="haproxy.service" depends="front-ip">
      <health type="http" url="http://10.0.0.100/"/>
    </service>
  </group>
</cluster>
