<!-- wrong: a check of no type, and one of an unknown type
     expect: 12: <health> of resource "d": attribute 'type' is missing; use one of http, tcp, process, exec
     expect: 13: "htp" isn't a health check type; did you mean "http"?
     xsd: refuses
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <dummy name="d">
      <health url="http://10.0.0.1/"/>
      <health type="htp" url="http://10.0.0.1/"/>
    </dummy>
  </group>
</cluster>
