<?xml version="1.0" encoding="UTF-8"?>
<!-- A Samba server on a shared disk, with one virtual IP address. Its passwords and settings move with it. On both nodes, smb.conf must include
     /run/samba/clusterd.conf and set the same netbios name, and nmbd must be disabled: see docs/start/shared-disk.md. For NFS, see
     docs/jobs/file-server.md.

     The address starts last and stops first. During a move, a client therefore gets no response and retries. If the server reported a missing
     share instead, the client's programs would see an error. -->
<cluster name="office" version="1">
  <node name="alpha"> <link address="192.168.50.1"/> <link address="10.0.0.11"/> </node>
  <node name="beta">  <link address="192.168.50.2"/> <link address="10.0.0.12"/> </node>
  <quorum disk="/dev/disk/by-id/scsi-36001405a"/>
  <network name="office" interface="eth0" ping="10.0.0.254"/>

  <group name="files" preferred="alpha">
    <filesystem name="files-data" device="/dev/disk/by-id/scsi-36001405b" mount="/srv/files" type="ext4" options="sync" protection="permit"/>
    <data name="samba-data" path="/var/lib/samba" storage="files-data"/>
    <files name="samba-config" path="/etc/samba"/>
    <service name="smbd" unit="smbd.service">
      <health type="smb" address="127.0.0.1" every="5s"/>
    </service>

    <file-share name="docs" protocol="smb" path="/srv/files/docs" comment="Documents" valid-users="@office" depends="smbd"
                options="create mask = 0660; directory mask = 0770"/>
    <file-share name="pictures" protocol="smb" path="/srv/files/pictures" read-only="yes" guest="yes" depends="smbd"/>

    <ip-address name="files-ip" address="10.0.0.100/24" interface="eth0" depends="docs pictures"/>
  </group>
</cluster>
