<application units="dovecot.service">
  <data path="/var/mail"/>
  <!-- The packages generate files there on each node. -->
  <local path="/usr/share/dovecot"/>
  <unprotected path="/home/*/Maildir"/>
  <unprotected path="/home/*/mail"/>
  <pam listing="/usr/bin/doveconf -n"/>
  <advice storage="copy" text="With copied data, a failover can lose the mail that was accepted in the last seconds, and its senders will not send it again. Only '--storage mirror' prevents that."/>
</application>
