<?xml version="1.0" encoding="UTF-8"?>
<!-- PostgreSQL on a shared disk. It uses Debian's unit postgresql@15-main.service, which must not start at boot (write "manual" in
     /etc/postgresql/15/main/start.conf). On both nodes, set data_directory = '/srv/pg/main' and listen_addresses = '*' in postgresql.conf.

     The health check logs in with a role without privileges: CREATE ROLE clusterd LOGIN; add "host postgres clusterd 10.0.0.0/24 trust" to
     pg_hba.conf, or use password-file. Committed transactions are on the disk, so a power cut loses none of them. During a move, PostgreSQL
     writes a checkpoint before it stops, which determines how long the move of a busy database takes. -->
<cluster name="shop" version="1">
  <node name="alpha"> <link address="192.168.50.1"/> <link address="10.0.0.11"/> </node>
  <node name="beta">  <link address="192.168.50.2"/> <link address="10.0.0.12"/> </node>
  <quorum disk="/dev/disk/by-id/scsi-36001405a"/>
  <network name="office" interface="eth0" ping="10.0.0.254"/>

  <group name="db" preferred="alpha">
    <filesystem name="db-data" device="/dev/disk/by-id/scsi-36001405b" mount="/srv/pg" type="ext4" options="noatime" protection="permit"/>
    <ip-address name="db-ip" address="10.0.0.101/24" interface="eth0"/>
    <service name="db-server" unit="postgresql@15-main.service" depends="db-data db-ip" online-timeout="2min" offline-timeout="2min">
      <health type="tcp" address="10.0.0.101" port="5432"/>
      <health type="postgres" address="10.0.0.101" user="clusterd" database="postgres" every="5s"/>
      <restart limit="2" period="15min"/>
    </service>
  </group>
</cluster>
