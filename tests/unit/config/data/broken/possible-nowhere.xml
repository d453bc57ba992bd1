<!-- wrong: resources that have no node in common
     expect: 9: no node is allowed to run all of the group's resources, but a group must run on one node
     xsd: cannot say: names within a list
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <dummy name="a" possible="alpha"/>
    <dummy name="b" possible="beta"/>
  </group>
</cluster>
