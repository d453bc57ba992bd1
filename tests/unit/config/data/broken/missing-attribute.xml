<!-- wrong: an ip-address without its address
     expect: 10: <ip-address name="ip">: attribute 'address' is missing; it must be an address with its prefix length, such as 10.0.0.100/24 or fd00::100/64
     xsd: refuses
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <ip-address name="ip" interface="eth0"/>
  </group>
</cluster>
