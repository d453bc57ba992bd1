<!-- wrong: a duration with a fraction of a microsecond
     expect: 10: attribute 'start-delay': "1.5us" isn't a duration
     xsd: refuses
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <dummy name="d" start-delay="1.5us"/>
  </group>
</cluster>
