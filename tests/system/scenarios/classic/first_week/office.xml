<cluster name="office">
  <node name="alpha"> <link address="10.80.0.1"/> <link address="10.0.0.11"/> </node>
  <node name="beta">  <link address="10.80.0.2"/> <link address="10.0.0.12"/> </node>
  <quorum disk="/dev/disk/by-id/scsi-36001405a"/>

  <group name="web" preferred="alpha" ride-out="2s">
    <ip-address name="web-ip" address="10.0.0.100/24" interface="eth0"/>
    <service name="web-server" unit="nginx.service" depends="web-ip">
      <health type="http" url="http://10.0.0.100/" timeout="10s"/>
    </service>
  </group>

  <group name="shop" preferred="alpha" ride-out="2s">
    <filesystem name="shop-data" device="/dev/shop" mount="/var/lib/mysql" type="ext4" protection="permit"/>
    <ip-address name="shop-ip" address="10.0.0.101/24" interface="eth0"/>
    <service name="shop-db" unit="mariadb.service" depends="shop-data shop-ip">
      <health type="mariadb" address="10.0.0.101" timeout="10s"/>
    </service>
  </group>

  <group name="books" preferred="alpha" ride-out="2s">
    <filesystem name="books-data" device="/dev/books" mount="/var/lib/postgresql" type="ext4" protection="permit"/>
    <ip-address name="books-ip" address="10.0.0.102/24" interface="eth0"/>
    <service name="books-db" unit="postgresql@VERSION-main.service" depends="books-data books-ip">
      <health type="postgres" address="10.0.0.102" user="postgres" database="postgres" timeout="10s"/>
    </service>
  </group>

  <group name="files" preferred="alpha" ride-out="2s">
    <filesystem name="files-data" device="/dev/files" mount="/srv/files" type="ext4" protection="permit"/>
    <file-share name="files-share" protocol="smb" share="files" path="/srv/files/public" guest="yes" depends="files-data"/>
    <ip-address name="files-ip" address="10.0.0.103/24" interface="eth0" depends="files-share"/>
  </group>
</cluster>
