<?xml version="1.0" encoding="UTF-8"?>
<!-- A print server: two CUPS queues behind one virtual IP address. cupsd runs on both nodes all the time, and listens on all addresses (or on
     this one, with net.ipv4.ip_nonlocal_bind). Clients print to ipp://10.0.0.100/printers/laser. Only the queues and the address move. Jobs that
     were not printed before a move wait on the node that accepted them until the group returns.
     'clusterctl protect cups' lets them move too. See docs/reference/types/print-queue.md. -->
<cluster name="office" version="1">
  <node name="alpha"> <link address="192.168.50.1"/> <link address="10.0.0.11"/> </node>
  <node name="beta">  <link address="192.168.50.2"/> <link address="10.0.0.12"/> </node>
  <quorum disk="/dev/disk/by-id/scsi-36001405a"/>
  <network name="office" interface="eth0" ping="10.0.0.254"/>

  <group name="printing" preferred="alpha">
    <!-- The address starts last and stops first, so a client that connects during a move retries. -->
    <print-queue name="laser" device="ipp://10.0.0.20/ipp/print" info="Laser, first floor" location="First floor"/>
    <print-queue name="labels" device="socket://10.0.0.21:9100" model="raw" info="Label printer" affects-group="no"/>
    <ip-address name="print-ip" address="10.0.0.100/24" interface="eth0" depends="laser or labels">
      <health type="http" url="http://10.0.0.100:631/printers/laser" every="5s"/>
    </ip-address>
  </group>
</cluster>
