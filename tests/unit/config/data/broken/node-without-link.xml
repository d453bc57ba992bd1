<!-- wrong: a node without a link
     expect: 8: no <link address="..."/>; a node needs at least one link
     expect: 8: 0 links, but node "alpha" has 1; both nodes need the same number of links, which are paired in order
     xsd: refuses
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"/>
  <quorum disk="/dev/quorum"/>
</cluster>
