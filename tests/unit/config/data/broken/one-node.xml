<!-- wrong: a pair of one
     expect: 5: exactly two <node> elements are needed, not 1
     xsd: cannot say: how many there are of one name, where elements come in any order
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <quorum disk="/dev/quorum"/>
</cluster>
