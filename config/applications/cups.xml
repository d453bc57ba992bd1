<application units="cups.service">
  <program path="/usr/sbin/cupsd"/>
  <configuration path="/etc/cups/cupsd.conf"/>
  <configuration path="/etc/cups/cups-files.conf"/>
  <test command="/usr/sbin/cupsd -t" file-option="-c"/>
</application>
