<!-- wrong: processes counted of something that has none
     expect: 11: the check type 'process' works only in a <process> or <service>; for <dummy> use tcp, http or exec
     xsd: cannot say: attributes that depend on the element around
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <dummy name="d">
      <health type="process"/>
    </dummy>
  </group>
</cluster>
