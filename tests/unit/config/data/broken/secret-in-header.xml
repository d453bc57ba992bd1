<!-- wrong: an Authorization header
     expect: 11: attribute 'request-header' holds a secret (authorization), and secrets are not allowed in the configuration; use request-header-file=
     xsd: cannot say: what a header means
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <dummy name="d">
      <health type="http" url="http://10.0.0.1/" request-header="Authorization: Bearer swordfish"/>
    </dummy>
  </group>
</cluster>
