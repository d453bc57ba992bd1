<?xml version="1.0" encoding="UTF-8"?>
<!-- One OpenSearch node that moves between the machines, with its cluster name, node name, address and data.
     See docs/reference/recipes.md. -->
<cluster name="shop" version="1">
  <node name="alpha"> <link address="192.168.50.1"/> <link address="10.0.0.11"/> </node>
  <node name="beta">  <link address="192.168.50.2"/> <link address="10.0.0.12"/> </node>
  <quorum disk="/dev/disk/by-id/scsi-36001405a"/>

  <group name="search" preferred="alpha">
    <filesystem name="search-data" device="/dev/disk/by-id/scsi-36001405b" mount="/srv/search" type="ext4" protection="permit"/>
    <ip-address name="search-ip" address="10.0.0.100/24" interface="eth0"/>
    <process name="search-server" user="opensearch" depends="search-data search-ip" ready="http:9200/_cluster/health"
             command="/usr/share/opensearch/bin/opensearch -Ecluster.name=shop -Enode.name=search -Ediscovery.type=single-node
                      -Enetwork.host=10.0.0.100 -Epath.data=/srv/search/data"
             environment="OPENSEARCH_PATH_CONF=/etc/opensearch" stop-timeout="1min" online-timeout="5min">
      <health type="http" url="http://10.0.0.100:9200/_cluster/health" every="5s" failures="3"/>
    </process>
  </group>
</cluster>
