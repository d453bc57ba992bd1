<!-- wrong: what needs a warm server would start before its address
     expect: 12: <process name="proxy">: the resource depends on "server", which has warm="yes" and so may run without "ip"; add "ip" to the attribute 'depends' of this resource
     xsd: cannot say: what another resource may do
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <ip-address name="ip" address="10.0.0.100/24" interface="eth0"/>
    <process name="server" command="/bin/server" warm="yes" depends="ip"/>
    <process name="proxy" command="/bin/proxy" depends="server"/>
    <process name="other" command="/bin/proxy" depends="server ip"/>
  </group>
</cluster>
