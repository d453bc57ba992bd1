<!-- wrong: one device in two filesystems, two filesystems at one place, places that can't be one
     expect: 14: attribute 'device': "/dev/sdb" is already used by <filesystem name="a"> at filesystem-twice.xml:13
     expect: 15: attribute 'mount': "/srv/a" is already used by <filesystem name="a"> at filesystem-twice.xml:13
     expect: 16: attribute 'mount': "/srv/d d" cannot be a mount point; use a directory other than / whose path has no spaces, backslashes, //, . or ..
     expect: 17: attribute 'mount': "/" cannot be a mount point; use a directory other than / whose path has no spaces, backslashes, //, . or ..
     xsd: cannot say: values that must differ between elements of one type
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <filesystem name="a" device="/dev/sdb" mount="/srv/a" type="ext4" protection="permit"/>
    <filesystem name="b" device="/dev/sdb" mount="/srv/b" type="ext4" protection="permit"/>
    <filesystem name="c" device="/dev/sdc" mount="/srv/a/" type="xfs" protection="permit"/>
    <filesystem name="d" device="/dev/sdd" mount="/srv/d d" type="xfs" protection="permit"/>
    <filesystem name="e" device="/dev/sde" mount="/" type="xfs" protection="permit"/>
  </group>
</cluster>
