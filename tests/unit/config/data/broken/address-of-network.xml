<!-- wrong: the number of a network, a broadcast address, a multicast address
     expect: 12: is the network address, not a host address
     expect: 13: is the network's broadcast address
     expect: 14: is a multicast address
     xsd: cannot say: arithmetic
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <ip-address name="a" address="10.0.0.0/24" interface="eth0"/>
    <ip-address name="b" address="10.0.0.255/24" interface="eth0"/>
    <ip-address name="e" address="224.0.0.1/24" interface="eth0"/>
  </group>
</cluster>
