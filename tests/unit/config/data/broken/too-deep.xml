<!-- wrong: elements nested deeper than any configuration
     expect: 12: elements are nested more than 32 deep
     xsd: refuses
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <dummy name="d">
<health><health><health><health><health><health><health><health><health><health><health><health><health><health><health><health><health><health><health><health><health><health><health><health><health><health><health><health>
<health><health></health></health>
</health></health></health></health></health></health></health></health></health></health></health></health></health></health></health></health></health></health></health></health></health></health></health></health></health></health></health></health></dummy>
  </group>
</cluster>
