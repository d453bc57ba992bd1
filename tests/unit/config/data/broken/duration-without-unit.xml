<!-- wrong: a duration without a unit
     expect: 10: attribute 'start-delay': "300" has no unit; a duration is a number and a unit
     xsd: refuses
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <dummy name="d" start-delay="300"/>
  </group>
</cluster>
