<application units="squid.service" warm="yes">
  <program path="/usr/sbin/squid"/>
  <configuration path="/etc/squid"/>
  <test command="/usr/sbin/squid -k parse" file-option="-f"/>
  <reload/>
  <local path="/var/spool/squid"/>
</application>
