<!-- wrong: a resource with the name of a node, a group with the name of a resource
     expect: 11: <dummy name="alpha">: the name is already used by a node at
     expect: 14: <group name="d">: the name is already used by a resource at
     xsd: refuses
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <dummy name="alpha"/>
    <dummy name="d"/>
  </group>
  <group name="d"><dummy name="e"/></group>
</cluster>
