<application units="smbd.service smb.service" address="last" sync="yes">
  <program path="/usr/sbin/smbd"/>
  <configuration path="/etc/samba"/>
  <accounts unused-pam="samba"/>
  <test command="/usr/bin/testparm -s"/>
  <!-- A restart disconnects every client, so a stall of the disk must not cause one. -->
  <health type="smb" every="5s" timeout="5s" failures="3"/>
  <reload/>
  <prepare command="/usr/libexec/clusterd/prepare-samba"/>
  <advice storage="copy" text="With copies, a failover can lose the last saves, locks and password changes."/>
</application>
