<application units="squid.service">
  <local path="/var/spool/squid"/>
</application>
