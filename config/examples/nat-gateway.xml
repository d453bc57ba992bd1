<?xml version="1.0" encoding="UTF-8"?>
<!-- A NAT gateway whose forwarded connections survive a move and a failover. conntrackd runs on both nodes, and copies the
     connection states to the standby. docs/reference/recipes.md has the firewall rules, conntrackd.conf and the script conntrack-role. -->
<cluster name="office" version="1">
  <node name="alpha"> <link address="192.168.50.1"/> <link address="10.0.0.11"/> </node>
  <node name="beta">  <link address="192.168.50.2"/> <link address="10.0.0.12"/> </node>
  <quorum disk="/dev/disk/by-id/scsi-36001405a"/>

  <group name="gateway" preferred="alpha" order="listed">
    <script name="connections" start="/usr/local/sbin/conntrack-role start" stop="/usr/local/sbin/conntrack-role stop"
            status="/usr/local/sbin/conntrack-role status"/>
    <ip-address name="outside" address="203.0.113.10/24 203.0.113.11/24" interface="eth2" virtual-mac="00:00:5e:00:01:02"/>
    <route name="internet" destination="0.0.0.0/0" gateway="203.0.113.1"/>
    <route name="no-private" destination="172.16.0.0/12" type="unreachable"/>
    <ip-address name="inside" address="10.0.0.100/24" interface="eth0" virtual-mac="00:00:5e:00:01:01"/>
  </group>
</cluster>
