<!-- wrong: a network within a group, a resource outside of one
     expect: 11: <network> is not allowed in a group; the element belongs in <cluster>
     expect: 13: unknown element <dummy name="d">; resources belong in a <group>
     xsd: refuses
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <network name="n" interface="eth0"/>
  </group>
  <dummy name="d"/>
</cluster>
