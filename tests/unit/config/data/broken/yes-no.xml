<!-- wrong: neither yes nor no
     expect: 10: attribute 'affects-group': "maybe" isn't yes or no
     xsd: refuses
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <dummy name="d" affects-group="maybe"/>
  </group>
</cluster>
