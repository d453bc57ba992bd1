<application units="unbound.service">
  <program path="/usr/sbin/unbound"/>
  <configuration path="/etc/unbound"/>
  <test command="/usr/sbin/unbound-checkconf"/>
  <reload/>
  <!-- Each node keeps its trust anchor up to date by itself. -->
  <local path="/var/lib/unbound"/>
  <names after="local-data" protocol="dns"/>
  <back-end after="forward-addr stub-addr" protocol="dns"/>
</application>
