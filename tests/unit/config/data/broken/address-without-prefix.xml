<!-- wrong: an address without prefix length
     expect: 10: "10.0.0.100" has no prefix length; write the address in the form 10.0.0.100/24
     xsd: refuses
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <ip-address name="a" address="10.0.0.100" interface="eth0"/>
  </group>
</cluster>
