<?xml version="1.0" encoding="UTF-8"?>
<!-- A web server: Debian's nginx.service, with its pages on a shared disk and one virtual IP address. Its configuration,
     in /etc/nginx on both nodes, must serve /srv/web. -->
<cluster name="shop" version="1">
  <node name="alpha"> <link address="192.168.50.1"/> <link address="10.0.0.11"/> </node>
  <node name="beta">  <link address="192.168.50.2"/> <link address="10.0.0.12"/> </node>
  <quorum disk="/dev/disk/by-id/scsi-36001405a"/>
  <network name="office" interface="eth0" ping="10.0.0.254"/>

  <group name="web" preferred="alpha">
    <disk name="web-disk" device="/dev/disk/by-id/scsi-36001405b"/>
    <filesystem name="web-data" device="/dev/disk/by-id/scsi-36001405b" mount="/srv/web" type="ext4" options="noatime" protection="permit" depends="web-disk">
      <health type="disk" path="/srv/web" min-free="5" every="5s" timeout="5s"/>
    </filesystem>
    <ip-address name="web-ip" address="10.0.0.100/24" interface="eth0"/>
    <service name="web-server" unit="nginx.service" stop-signal="TERM" depends="web-data web-ip">
      <health type="http" url="http://10.0.0.100/"/>
      <restart limit="3" period="15min"/>
    </service>
  </group>
</cluster>
