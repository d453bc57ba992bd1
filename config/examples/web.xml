<?xml version="1.0" encoding="UTF-8"?>
<!-- A web server behind a virtual IP address. nginx runs in the foreground, so clusterd detects its exit immediately.
     The health check fetches a page through the address, as clients do. nginx listens on all addresses (`listen 80`), so
     warm="yes" lets a move start it on the other node before the address moves. -->
<cluster name="shop" version="1">
  <node name="alpha"> <link address="192.168.50.1"/> <link address="10.0.0.11"/> </node>
  <node name="beta">  <link address="192.168.50.2"/> <link address="10.0.0.12"/> </node>
  <quorum disk="/dev/disk/by-id/scsi-36001405a"/>
  <timing profile="default"/>
  <network name="public" interface="eth0" ping="10.0.0.254"/>

  <group name="web" preferred="alpha" failback="never">
    <ip-address name="web-ip" address="10.0.0.100/24" interface="eth0"/>
    <process name="web-server" command="/usr/sbin/nginx -c /etc/nginx/nginx.conf -g 'daemon off;'"
             stop-timeout="5s" ready="http:80/healthz" warm="yes" depends="web-ip" online-timeout="10s" offline-timeout="15s">
      <health type="http" url="http://10.0.0.100/healthz"/>
      <health type="process" min="2" every="5s"/>
      <restart limit="3" period="15min"/>
    </process>
  </group>
</cluster>
