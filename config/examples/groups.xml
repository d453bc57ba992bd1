<?xml version="1.0" encoding="UTF-8"?>
<!-- Relations between groups. The shop starts after the database, on either node. The groups front and rear are two servers of the same
     kind, and run on different nodes while both nodes are available. If one node takes over everything, the database starts first. -->
<cluster name="shop" version="1">
  <node name="alpha"> <link address="192.168.50.1"/> <link address="10.0.0.11"/> </node>
  <node name="beta">  <link address="192.168.50.2"/> <link address="10.0.0.12"/> </node>
  <quorum disk="/dev/disk/by-id/scsi-36001405a"/>

  <group name="db" preferred="alpha" priority="10">
    <ip-address name="db-ip" address="10.0.0.110/24" interface="eth0"/>
    <process name="db-server" command="/usr/bin/redis-server /etc/redis/shop.conf" depends="db-ip" ready="tcp:6379">
      <health type="redis" address="10.0.0.110" role="master"/>
    </process>
  </group>

  <group name="shop" preferred="beta" after="db">
    <ip-address name="shop-ip" address="10.0.0.100/24" interface="eth0"/>
    <process name="shop-server" command="/opt/shop/bin/server --listen 10.0.0.100:8080" user="shop" depends="shop-ip" ready="tcp:8080"/>
    <script  name="shop-warm-up" start="/opt/shop/bin/cache warm" stop="/opt/shop/bin/cache drop" status="/opt/shop/bin/cache status"
             depends="shop-server" affects-group="no"/>
  </group>

  <group name="front" preferred="alpha" failback="immediate">
    <process name="front-proxy" command="/usr/sbin/haproxy -db -f /etc/haproxy/front.cfg"/>
  </group>
  <group name="rear" apart="front" failback="immediate">
    <process name="rear-proxy" command="/usr/sbin/haproxy -db -f /etc/haproxy/rear.cfg"/>
  </group>
</cluster>
