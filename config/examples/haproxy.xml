<?xml version="1.0"?>
<!-- A virtual IP address in front of HAProxy, as keepalived is often used. systemd runs HAProxy on both nodes, outside the cluster.
     The address goes to the node on which HAProxy works. See docs/reference/groups.md. -->
<cluster name="proxy">
  <node name="alpha"> <link address="192.168.50.1"/> <link address="10.0.0.11"/> </node>
  <node name="beta">  <link address="192.168.50.2"/> <link address="10.0.0.12"/> </node>
  <quorum disk="/dev/disk/by-id/scsi-36001405a"/>

  <group name="front" preferred="alpha" failback="immediate">
    <ip-address name="front-ip" address="10.0.0.100/24" interface="eth0"/>
    <!-- This check runs on both nodes, like a track_script. -->
    <health type="command" command="/usr/bin/pidof haproxy" label="haproxy" every="500ms" failures="2" rise="4"/>
    <!-- A notify script that was written for keepalived. It gets arguments such as INSTANCE VI_1 MASTER 100. -->
    <hook on="start stop fail shutdown" command="/etc/keepalived/notify.sh" arguments="keepalived" instance="VI_1"/>
  </group>

  <!-- The address for administrators is always on the same node, but can be taken offline separately. -->
  <group name="admin" with="front">
    <ip-address name="admin-ip" address="10.0.0.101/24" interface="eth0"/>
  </group>
</cluster>
