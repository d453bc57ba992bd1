<?xml version="1.0" encoding="UTF-8"?>
<!-- A first configuration (docs/reference/install.md): nginx behind a virtual IP address, with a quorum disk. -->
<cluster name="shop" version="1">
  <node name="alpha"> <link address="10.0.0.11"/> </node>
  <node name="beta">  <link address="10.0.0.12"/> </node>
  <quorum disk="/dev/disk/by-id/scsi-36001405a"/>
  <group name="web" preferred="alpha">
    <ip-address name="web-ip" address="10.0.0.100/24" interface="eth0"/>
    <service name="web-server" unit="nginx.service" stop-signal="TERM" depends="web-ip">
      <health type="http" url="http://10.0.0.100/"/>
    </service>
  </group>
</cluster>
