<application units="cups.service" address="last" sync="yes">
  <program path="/usr/sbin/cupsd"/>
  <configuration path="/etc/cups/cupsd.conf"/>
  <configuration path="/etc/cups/cups-files.conf"/>
  <test command="/usr/sbin/cupsd -t" file-option="-c"/>
  <log path="/var/log/cups/error_log"/>
  <!-- The package links these backends when it is installed. -->
  <local path="/usr/lib/cups/backend/dnssd"/>
  <local path="/usr/lib/cups/backend/lpd"/>
  <local path="/usr/lib/cups/backend/mdns"/>
  <local path="/usr/lib/cups/backend/snmp"/>
  <local path="/usr/lib/cups/backend/socket"/>
  <local path="/usr/lib/cups/backend/usb"/>
  <pam listing="/usr/libexec/clusterd/prepare-cups logins"/>
  <prepare command="/usr/libexec/clusterd/prepare-cups"/>
  <advice storage="copy" text="With copies, a failover can lose the last jobs, or print them again."/>
</application>
