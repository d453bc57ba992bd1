<?xml version="1.0" encoding="UTF-8"?>
<!-- An Icecast streaming server. Icecast runs on both nodes, and the encoder sends the stream to both. Listeners use the virtual IP
     address, and find the stream ready on the other node when they reconnect. See docs/reference/recipes.md. -->
<cluster name="radio" version="1">
  <node name="alpha"> <link address="192.168.50.1"/> <link address="10.0.0.11"/> </node>
  <node name="beta">  <link address="192.168.50.2"/> <link address="10.0.0.12"/> </node>
  <quorum disk="/dev/disk/by-id/scsi-36001405a"/>

  <group name="stream" preferred="alpha">
    <process name="icecast" runs="both" command="/usr/bin/icecast2 -c /etc/icecast2/icecast.xml" user="icecast2" ready="tcp:8000">
      <health type="http" url="http://127.0.0.1:8000/status-json.xsl" failures="3"/>
    </process>
    <ip-address name="stream-ip" address="10.0.0.100/24" interface="eth0" depends="icecast"/>
  </group>
</cluster>
