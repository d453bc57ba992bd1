<!-- wrong: three resources that wait for each other
     expect: 10: attribute 'depends' of the group's resources forms a dependency cycle: a1 -> a3 -> a2 -> a1
     xsd: cannot say: circles
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <dummy name="a1" depends="a3"/>
    <dummy name="a2" depends="a1"/>
    <dummy name="a3" depends="a2 or a4"/>
    <dummy name="a4"/>
  </group>
</cluster>
