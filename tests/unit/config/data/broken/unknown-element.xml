<!-- wrong: a mistyped element
     expect: 9: <cluster name="c">: unknown element <gruop name="g">; did you mean "group"? valid elements: <node>, <quorum>, <watchdog>, <fence>, <metrics>, <alert>, <expected-difference>, <timing>, <network>, <group>
     xsd: refuses
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <gruop name="g"/>
</cluster>
