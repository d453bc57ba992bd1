<application units="cups.service" address="last" sync="yes">
  <program path="/usr/sbin/cupsd"/>
  <configuration path="/etc/cups/cupsd.conf"/>
  <configuration path="/etc/cups/cups-files.conf"/>
  <test command="/usr/sbin/cupsd -t" file-option="-c"/>
  <log path="/var/log/cups/error_log"/>
  <prepare command="/usr/libexec/clusterd/prepare-cups"/>
  <advice storage="copy" text="With copies, a failover can lose the last jobs, or print them again."/>
</application>
