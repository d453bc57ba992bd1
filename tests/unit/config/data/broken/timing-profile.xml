<!-- wrong: a profile that does not exist
     expect: 9: <timing>: attribute 'profile': "fats" isn't one of default, fast, wan, ultra; did you mean "fast"?
     xsd: refuses
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <timing profile="fats"/>
</cluster>
