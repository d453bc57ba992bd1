<!-- wrong: shares that can't be what they say, and two that clients couldn't tell apart
     expect: 23: attribute 'squash': it applies only to protocol="nfs"
     expect: 24: attribute 'share': the share name is reserved in Samba; choose another name
     expect: 25: attribute 'options': guest ok must be set with the attribute 'guest'
     expect: 26: attribute 'path': use a directory other than /, without .. in the path
     expect: 27: the share name "DOCS" is already used by <file-share name="docs">
     expect: 28: attribute 'comment': it applies only to protocol="smb"
     expect: 29: attribute 'clients': "10.0.0.0/999" is not a valid client; use addresses, networks (10.0.0.0/24), host names, @netgroups or *, separated by spaces
     expect: 30: attribute 'share': use the path that clients mount, such as /media; / is reserved for the server
     expect: 31: attribute 'grace': it applies only to server="ganesha"
     expect: 32: export-id 7 is already used by <file-share name="n1">
     expect: 33: attribute 'options': blocks { } and comments are not allowed in the options for nfs-ganesha
     xsd: cannot say: which attributes belong to which protocol, and what a share's name may be
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <filesystem name="fs" device="/dev/sdb" mount="/srv" type="ext4" protection="permit"/>
    <ip-address name="ip" address="10.0.0.100/24" interface="eth0"/>
    <file-share name="docs" protocol="smb" path="/srv/docs" depends="fs"/>
    <file-share name="s2" protocol="smb" path="/srv/docs" squash="all" depends="fs"/>
    <file-share name="s3" protocol="smb" path="/srv/docs" share="homes" depends="fs"/>
    <file-share name="s4" protocol="smb" path="/srv/docs" options="create mask = 0640; guest ok = yes" depends="fs"/>
    <file-share name="s5" protocol="smb" path="/srv/../etc" depends="fs"/>
    <file-share name="s6" protocol="smb" path="/srv/docs" share="DOCS" depends="fs"/>
    <file-share name="n1" protocol="nfs" path="/srv/n1" comment="x" export-id="7" clients="*" depends="fs"/>
    <file-share name="n2" protocol="nfs" path="/srv/n2" clients="10.0.0.1 10.0.0.0/999" depends="fs"/>
    <file-share name="n3" protocol="nfs" path="/srv/n3" share="/" clients="*" depends="fs"/>
    <file-share name="n4" protocol="nfs" path="/srv/n4" server="kernel" grace="yes" clients="*" depends="fs"/>
    <file-share name="n5" protocol="nfs" path="/srv/n5" export-id="7" clients="*" depends="fs"/>
    <file-share name="n6" protocol="nfs" path="/srv/n6" options="FSAL { Name = VFS; }" clients="*" depends="fs"/>
  </group>
</cluster>
