<?xml version="1.0" encoding="UTF-8"?>
<!-- A load balancer in the kernel (IPVS with NAT), in front of two web servers whose default gateway is 10.0.1.1.
     Both nodes need net.ipv4.ip_forward=1 and an address of their own in 10.0.1.0/24. See docs/reference/recipes.md. -->
<cluster name="shop" version="1">
  <node name="alpha"> <link address="192.168.50.1"/> <link address="10.0.0.11"/> </node>
  <node name="beta">  <link address="192.168.50.2"/> <link address="10.0.0.12"/> </node>
  <quorum disk="/dev/disk/by-id/scsi-36001405a"/>

  <group name="front" preferred="alpha" order="listed">
    <virtual-server name="web" address="10.0.0.100" port="80" scheduler="wrr" sorry-server="10.0.1.9:80">
      <real-server address="10.0.1.21" weight="2" check="http" path="/healthz"/>
      <real-server address="10.0.1.22" weight="1" check="http" path="/healthz"/>
    </virtual-server>
    <ip-address name="servers-gateway" address="10.0.1.1/24" interface="eth2"/>
    <ip-address name="front-ip" address="10.0.0.100/24" interface="eth0"/>
  </group>
</cluster>
