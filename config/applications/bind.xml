<application units="named.service bind9.service">
  <program path="/usr/sbin/named"/>
  <configuration path="/etc/bind"/>
  <configuration path="/etc/named.conf"/>
  <test command="/usr/bin/named-checkconf" needs-root="no"/>
  <!-- BIND listens on each address as it appears. -->
  <health port="53"/>
  <reload/>
  <local path="/etc/bind/rndc.key"/>
  <!-- A zone with a relative file name is in the cache. Its journal shows that it has been updated. -->
  <unprotected path="/var/cache/bind/*.jnl"/>
  <local path="/var/cache/bind/managed-keys.bind*"/>
  <names after="zone" protocol="dns"/>
  <back-end after="forwarders" protocol="dns"/>
</application>
