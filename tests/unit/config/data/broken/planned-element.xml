<!-- wrong: an element of the design that this version does not have
     expect: 9: <emergency> is not supported in this version; remove the element
     xsd: refuses
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <emergency action="reboot"/>
</cluster>
