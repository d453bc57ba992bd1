<!-- wrong: a restart policy for a group
     expect: 10: <restart> is not allowed in a group; the element belongs in any resource
     xsd: refuses
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <restart limit="1"/>
    <dummy name="d"/>
  </group>
</cluster>
