<!-- wrong: what may run on both nodes needs a filesystem, which is on one
     expect: 12: <process name="server">: warm="yes" lets the resource run on both nodes at once, but the resource depends on "fs" (filesystem), which is not warm. Remove the attribute 'warm'. If the dependency can also run on both nodes, you can instead set warm="yes" on the dependency
     xsd: cannot say: what the rest of the file would have to have
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <filesystem name="fs" device="/dev/sdb" mount="/srv" type="ext4" protection="permit"/>
    <process name="cache" command="/bin/cache" warm="yes"/>
    <process name="server" command="/bin/server" warm="yes" depends="cache fs"/>
  </group>
</cluster>
