<!-- wrong: an agent without provider, a parameter twice, one without a value, a secret, a parameter of what is no ocf
     expect: 13: <ocf name="a">: attribute 'agent'
     expect: 16: <param name="x"> of resource "b" is given twice
     expect: 17: <param name="y"> of resource "b": set exactly one of the attributes 'value' and 'value-file'
     expect: 18: <param name="password"> of resource "b": secrets are not allowed in the configuration; put the value in a file on both nodes (owned by root, mode 0600) and set the attribute 'value-file' to the file's path
     expect: 20: <param name="z"> of resource "c": only <ocf> and <fence> have parameters
     xsd: refuses
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <group name="g">
    <ocf name="a" agent="pgsql"/>
    <ocf name="b" agent="heartbeat:pgsql">
      <param name="x" value="1"/>
      <param name="x" value="2"/>
      <param name="y"/>
      <param name="password" value="sesame"/>
    </ocf>
    <dummy name="c"> <param name="z" value="1"/> </dummy>
  </group>
</cluster>
