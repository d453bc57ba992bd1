<!-- wrong: commas mixed with or, which leaves the precedence open
     expect: 11: has 'a,b', which isn't a name; separate names with spaces
     xsd: refuses
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <dummy name="a"/><dummy name="b"/>
    <dummy name="d" depends="a,b or a"/>
  </group>
</cluster>
