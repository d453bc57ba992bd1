<application units="smbd.service smb.service">
  <program path="/usr/sbin/smbd"/>
  <configuration path="/etc/samba"/>
  <test command="/usr/bin/testparm -s"/>
  <reload/>
</application>
