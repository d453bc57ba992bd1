<!-- wrong: an entity that XML does not have
     expect: 10: the character & is allowed only in &lt; &gt; &amp; &quot; &apos;
     xsd: refuses
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <dummy name="d" state-file="/tmp/&nbsp;"/>
  </group>
</cluster>
