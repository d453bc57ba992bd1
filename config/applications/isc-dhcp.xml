<application units="isc-dhcp-server.service dhcpd.service dhcpd6.service">
  <program path="/usr/sbin/dhcpd"/>
  <configuration path="/etc/dhcp"/>
  <configuration path="/etc/default/isc-dhcp-server"/>
  <data path="/var/lib/dhcp"/>
  <!-- These belong to the machine's own DHCP client. -->
  <local path="/etc/dhcp/dhclient*"/>
  <local path="/etc/dhcp/debug"/>
  <local path="/var/lib/dhcp/dhclient*"/>
  <advice text="If a node gets an address through dhclient, give dhclient a lease file outside /var/lib/dhcp. A move ends a dhclient that has opened its file there since the group's start."/>
  <advice storage="copy" text="With copied data, a failover can forget the leases of the last seconds, and then give such an address to a second client. Only '--storage mirror' prevents that."/>
</application>
