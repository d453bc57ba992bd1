<application units="postfix.service postfix@-.service" trial="yes" starts-instances="yes">
  <program path="/usr/sbin/postfix"/>
  <configuration path="/etc/postfix"/>
  <test command="/usr/sbin/postfix check"/>
  <reload/>
  <data path="/var/mail"/>
  <files path="/etc/aliases"/>
  <files path="/etc/aliases.db"/>
  <files path="/etc/mailname"/>
  <unprotected path="/home/*/Maildir"/>
  <advice storage="copy" text="With copied data, a failover can lose the mail that was accepted in the last seconds, and its senders will not send it again. Only '--storage mirror' prevents that."/>
  <back-end after="relayhost" protocol="smtp"/>
</application>
