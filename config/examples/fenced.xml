<?xml version="1.0" encoding="UTF-8"?>
<!-- A database on a shared disk that does not support reservations. The group is taken over only after the lost node has been powered off:
     by its management controller or, if that has lost power too, by its switched power outlet. -->
<cluster name="shop" version="1">
  <node name="alpha"> <link address="192.168.50.1"/> <link address="10.0.0.11"/> </node>
  <node name="beta">  <link address="192.168.50.2"/> <link address="10.0.0.12"/> </node>
  <quorum disk="/dev/disk/by-id/scsi-36001405a"/>

  <fence name="ipmi-alpha" node="alpha" agent="fence_ipmilan" timeout="15s">
    <param name="ip" value="10.0.0.201"/> <param name="username" value="cluster"/> <param name="password" value-file="/etc/clusterd/secrets/ipmi"/>
  </fence>
  <fence name="outlet-alpha" node="alpha" agent="fence_apc_snmp"> <param name="ip" value="10.0.0.200"/> <param name="plug" value="1"/> </fence>
  <fence name="ipmi-beta" node="beta" agent="fence_ipmilan" timeout="15s">
    <param name="ip" value="10.0.0.202"/> <param name="username" value="cluster"/> <param name="password" value-file="/etc/clusterd/secrets/ipmi"/>
  </fence>
  <fence name="outlet-beta" node="beta" agent="fence_apc_snmp"> <param name="ip" value="10.0.0.200"/> <param name="plug" value="2"/> </fence>

  <group name="db" preferred="alpha">
    <filesystem name="db-data" device="/dev/disk/by-id/scsi-36001405b" mount="/srv/db" type="xfs" protection="fence"/>
    <ip-address name="db-ip" address="10.0.0.101/24" interface="eth0"/>
    <service name="db-server" unit="postgresql@15-main.service" depends="db-data db-ip">
      <health type="postgres" address="10.0.0.101" every="2s"/>
    </service>
  </group>
</cluster>
