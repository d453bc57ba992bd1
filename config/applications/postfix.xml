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
</application>
