<!-- wrong: a mistyped resource type
     expect: 10: <group name="g">: unknown resource type <ip-adress name="ip">; did you mean "ip-address"? valid types: <disk>, <dummy>, <filesystem>, <ip-address>, <process>, <script>
     xsd: refuses
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <ip-adress name="ip" address="10.0.0.1/24" interface="eth0"/>
  </group>
</cluster>
