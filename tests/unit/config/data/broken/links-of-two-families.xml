<!-- wrong: an IPv4 link paired with an IPv6 one
     expect: 7: link 1 (fd00::2) cannot connect to 192.168.50.1
     xsd: cannot say: values that must fit together
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="fd00::2"/></node>
  <quorum disk="/dev/quorum"/>
</cluster>
