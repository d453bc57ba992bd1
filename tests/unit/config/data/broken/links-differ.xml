<!-- wrong: two links on one node, one on the other
     expect: 7: 1 links, but node "alpha" has 2; both nodes need the same number of links, which are paired in order
     xsd: cannot say: counts that must be equal
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/><link address="10.0.0.11"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
</cluster>
