<!-- wrong: entities of one's own
     expect: 5: DOCTYPE and entity declarations are not supported; remove the declarations
     xsd: cannot say: what stands before the root element
-->
<!DOCTYPE cluster [<!ENTITY a "aaaaaaaaaa">]>
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
</cluster>
