<application units="dovecot.service">
  <data path="/var/mail"/>
  <!-- The packages generate files there on each node. -->
  <local path="/usr/share/dovecot"/>
  <unprotected path="/home/*/Maildir"/>
  <unprotected path="/home/*/mail"/>
  <advice text="The passwords of Unix accounts are not copied. If Dovecot checks them, set them on both nodes."/>
  <advice storage="copy" text="With copied data, a failover can lose the mail that was accepted in the last seconds, and its senders will not send it again. Only '--storage mirror' prevents that."/>
</application>
