<!-- wrong: a login in a URL
     expect: 11: attribute 'url' holds a login (user:password@), and secrets are not allowed in the configuration; use the attributes 'user' and 'password-file'
     xsd: refuses
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <dummy name="d">
      <health type="http" url="http://monitor:swordfish@10.0.0.1/"/>
    </dummy>
  </group>
</cluster>
