<?xml version="1.0" encoding="UTF-8"?>
<!-- Heartbeats over IPv6 and IPv4, a virtual IP address of each family, and slow timing for a link between two sites. -->
<cluster name="sites" version="1">
  <node name="alpha"> <link address="fd00:50::1"/> <link address="192.168.50.1"/> </node>
  <node name="beta">  <link address="fd00:50::2"/> <link address="192.168.50.2"/> </node>
  <quorum disk="/dev/disk/by-id/scsi-36001405a"/>
  <timing profile="wan"/>
  <network name="public" interface="eth0" ping="fd00:10::fe 10.0.0.254"/>

  <group name="web" preferred="alpha">
    <ip-address name="web-ip6" address="fd00:10::100/64" interface="eth0"/>
    <ip-address name="web-ip4" address="10.0.0.100/24" interface="eth0" probe-conflict="no"/>
    <process name="web-server" command="/usr/sbin/nginx -g 'daemon off;'" depends="web-ip6 web-ip4">
      <health type="http" url="http://[fd00:10::100]:8080/healthz" every="5s"/>
    </process>
  </group>
</cluster>
