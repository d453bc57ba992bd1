<!-- wrong: text between elements
     expect: 10: <dummy name="d">: text between tags is not allowed; put values in attributes
     xsd: refuses
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <dummy name="d">hello</dummy>
  </group>
</cluster>
