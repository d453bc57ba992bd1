<application units="dnsmasq.service" trial="yes">
  <program path="/usr/sbin/dnsmasq"/>
  <configuration path="/etc/dnsmasq.conf"/>
  <configuration path="/etc/dnsmasq.d"/>
  <test command="/usr/sbin/dnsmasq --test -7 /etc/dnsmasq.d,.dpkg-dist,.dpkg-old,.dpkg-new" file-option="-C" option="--test"/>
  <advice storage="copy" text="With copied data, a failover can forget the DHCP leases of the last seconds, and then give such an address to a second client. Only '--storage mirror' prevents that."/>
  <names after="address host-record auth-zone" protocol="dns"/>
  <back-end after="server" protocol="dns"/>
</application>
