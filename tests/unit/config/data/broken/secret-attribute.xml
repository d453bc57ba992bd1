<!-- wrong: a password in the file
     expect: 13: attributes 'user' and 'password-file' must be used together
     expect: 13: attribute 'password' holds a secret, and secrets are not allowed in the configuration; use password-file=
     expect: 15: attribute 'token' holds a secret, and secrets are not allowed in the configuration; secrets belong in files (environment-file=, password-file=), but <dummy> has no such attribute
     xsd: refuses
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <process name="p" command="/bin/p">
      <health type="http" url="http://10.0.0.1/" user="monitor" password="swordfish"/>
    </process>
    <dummy name="d" token="swordfish"/>
  </group>
</cluster>
