<application units="named.service bind9.service">
  <program path="/usr/sbin/named"/>
  <configuration path="/etc/bind"/>
  <configuration path="/etc/named.conf"/>
  <test command="/usr/bin/named-checkconf" needs-root="no"/>
  <!-- BIND listens on each address as it appears. -->
  <health port="53"/>
  <reload/>
  <local path="/etc/bind/rndc.key"/>
</application>
