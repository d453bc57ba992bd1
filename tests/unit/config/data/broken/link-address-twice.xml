<!-- wrong: both nodes with the same address
     expect: 7: 192.168.50.1 with port 7780 is already used by a link of node "alpha"
     xsd: cannot say: addresses that are equal in different spellings
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.1"/></node>
  <quorum disk="/dev/quorum"/>
</cluster>
