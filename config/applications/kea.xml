<application units="kea-dhcp4*.service kea-dhcp6*.service">
  <advice storage="copy" text="With copied data, a failover can forget the leases of the last seconds, and then give such an address to a second client. Only '--storage mirror' prevents that."/>
</application>
