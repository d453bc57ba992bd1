<!-- wrong: a pair of three
     expect: 9: exactly two <node> elements are needed, not 3
     xsd: cannot say: how many there are of one name, where elements come in any order
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <node name="gamma"><link address="192.168.50.3"/></node>
</cluster>
