<!-- wrong: groups whose connections cannot finish on the old owner
     expect: 12: <group name="data">: attribute 'finish-connections': both nodes serve clients while connections finish, so the group must have no data, but it has shares-data="yes". Remove the attribute
     expect: 15: <group name="cold">: attribute 'finish-connections': "server" (process) stops before the group moves. If it may run on both nodes at once, give it warm="yes" or runs="both". Otherwise remove the attribute
     expect: 19: <group name="batch">: attribute 'finish-connections': the group has no <ip-address> that clients connect to. Add one, or remove the attribute
     xsd: cannot say: what the group's resources are
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>

  <group name="data" finish-connections="60s" shares-data="yes">
    <ip-address name="data-ip" address="10.0.0.100/24" interface="eth0"/>
  </group>
  <group name="cold" finish-connections="60s">
    <ip-address name="cold-ip" address="10.0.0.101/24" interface="eth0"/>
    <process name="server" command="/bin/server" depends="cold-ip"/>
  </group>
  <group name="batch" finish-connections="60s">
    <process name="job" command="/bin/job" warm="yes"/>
  </group>
</cluster>
