<?xml version="1.0" encoding="UTF-8"?>
<!-- A web server with a DNS name that exists only while the group is online, and a route to a branch office that uses the virtual IP address
     as its source address. Create the key file with tsig-keygen. docs/reference/types/network-name.md describes how to set up the DNS server. -->
<cluster name="shop" version="1">
  <node name="alpha"> <link address="192.168.50.1"/> <link address="10.0.0.11"/> </node>
  <node name="beta">  <link address="192.168.50.2"/> <link address="10.0.0.12"/> </node>
  <quorum disk="/dev/disk/by-id/scsi-36001405a"/>
  <network name="office" interface="eth0" ping="10.0.0.254"/>

  <group name="web" preferred="alpha">
    <ip-address name="web-ip" address="10.0.0.100/24" interface="eth0"/>
    <route name="to-branch" destination="10.1.0.0/16" gateway="10.0.0.254" interface="eth0" source="10.0.0.100" depends="web-ip"/>
    <network-name name="web-name" dns-name="www.example.com" zone="example.com" server="10.0.0.53" key-file="/etc/clusterd/dns.key" ttl="30s"
                  affects-group="no" retry-after="5s" check-every="5s" depends="web-ip"/>
    <service name="web-server" unit="nginx.service" stop-signal="TERM" depends="web-ip to-branch">
      <health type="http" url="http://10.0.0.100/"/>
    </service>
  </group>
</cluster>
