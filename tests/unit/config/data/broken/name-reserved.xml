<!-- wrong: a name that is a word of depends
     expect: 10: attribute 'name': "or" is a keyword of the attribute 'depends' and can't be a name
     xsd: cannot say: exceptions to a pattern
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <dummy name="or"/>
  </group>
</cluster>
