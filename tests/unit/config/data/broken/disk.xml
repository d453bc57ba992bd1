<!-- wrong: a protection that is not there yet, the quorum disk, one device in two disks, a disk in another group, no UUID
     expect: 16: attribute 'protection': "watchdog" is not supported in this version; use one of reservation, fence, permit
     expect: 17: /dev/quorum is the quorum disk, which cannot hold data
     expect: 18: /dev/sdb is already used by <disk name="a"> at disk.xml:16
     expect: 19: attribute 'uuid': "4711" isn't a UUID
     expect: 22: the filesystem's disk "a" at disk.xml:16 is in another group; put a disk and its filesystem in the same group
     expect: 23: resource "f": protection="fence" needs a <fence node="alpha"
     expect: 23: resource "f": protection="fence" needs a <fence node="beta"
     xsd: refuses
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <disk name="a" device="/dev/sdb" protection="watchdog"/>
    <disk name="b" device="/dev/quorum"/>
    <disk name="c" device="/dev/sdb"/>
    <disk name="d" device="/dev/sdc" uuid="4711"/>
  </group>
  <group name="h">
    <filesystem name="e" device="/dev/sdb" mount="/srv/e" type="ext4" protection="permit"/>
    <filesystem name="f" device="/dev/sdf" mount="/srv/f" type="ext4" protection="fence"/>
  </group>
</cluster>
