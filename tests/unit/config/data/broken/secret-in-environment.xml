<!-- wrong: a password in the environment
     expect: 10: attribute 'environment' holds a secret (DB_PASSWORD), and secrets are not allowed in the configuration; use environment-file=
     xsd: cannot say: what a variable means
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <process name="p" command="/bin/p" environment="LANG=C DB_PASSWORD=swordfish"/>
  </group>
</cluster>
