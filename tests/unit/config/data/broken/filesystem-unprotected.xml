<!-- wrong: a filesystem that nothing but the permit protects, and nobody said that it is enough
     expect: 10: <filesystem name="fs">: only the expiry of the permit to run resources would stop a hung node from writing to this filesystem. Make the filesystem depend on a <disk> with protection="reservation" or "fence", or accept the risk with protection="permit"
     xsd: cannot say: what the rest of the file would have to have
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <filesystem name="fs" device="/dev/sdb" mount="/srv" type="ext4"/>
  </group>
</cluster>
