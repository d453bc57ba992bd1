<!-- wrong: a mount point as the kernel doesn't say it, a share that Samba keeps for itself, a new line that would become a blank
     expect: 11: attribute 'mount': "/srv//f" cannot be a mount point; use a directory other than / whose path has no spaces, backslashes, //, . or ..
     expect: 12: the resource's name cannot be used as the share name (the share name is reserved in Samba; choose another name); set the attribute 'share'
     xsd: cannot say: what Samba and the kernel make of names
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <filesystem name="f" device="/dev/sdf" mount="/srv//f" type="ext4" protection="permit"/>
    <file-share name="homes" protocol="smb" path="/srv/x"/>
  </group>
</cluster>
