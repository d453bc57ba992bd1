<!-- wrong: a unit of an unsupported type, a template without an instance, and a unit that two resources have
     expect: 11: <service name="a">: attribute 'unit'
     expect: 12: <service name="b">: attribute 'unit'
     expect: 14: <service name="d">: attribute 'unit': nginx.service is already used by <service name="c"> at
     xsd: refuses
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <group name="g">
    <service name="a" unit="nginx.target"/>
    <service name="b" unit="getty@.service"/>
    <service name="c" unit="nginx.service"/>
    <service name="d" unit="nginx.service"/>
  </group>
</cluster>
