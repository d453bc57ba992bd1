<?xml version="1.0" encoding="UTF-8"?>
<!-- Two Samba Active Directory domain controllers. Samba runs on both nodes and replicates the directory itself. The virtual IP
     address stays with a healthy controller, for clients that know only one address. See docs/reference/recipes.md. -->
<cluster name="office" version="1">
  <node name="alpha"> <link address="192.168.50.1"/> <link address="10.0.0.11"/> </node>
  <node name="beta">  <link address="192.168.50.2"/> <link address="10.0.0.12"/> </node>
  <quorum disk="/dev/disk/by-id/scsi-36001405a"/>

  <group name="domain" preferred="alpha">
    <process name="samba" runs="both" command="/usr/sbin/samba --foreground --no-process-group" ready="tcp:389">
      <health type="dns" address="127.0.0.1" name="ad.example.com" every="2s" failures="3"/>
      <health type="tcp" address="127.0.0.1" port="88" every="2s" failures="3"/>
    </process>
    <ip-address name="domain-ip" address="10.0.0.100/24" interface="eth0" depends="samba"/>
  </group>
</cluster>
