<application units="squid.service" warm="yes">
  <program path="/usr/sbin/squid"/>
  <configuration path="/etc/squid"/>
  <test command="/usr/sbin/squid -k parse" file-option="-f"/>
  <!-- After SIGTERM alone, Squid refuses clients for all of shutdown_lifetime. -->
  <stop signal="INT"/>
  <reload/>
  <local path="/var/spool/squid"/>
</application>
