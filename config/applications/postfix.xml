<application units="postfix.service postfix@-.service">
  <data path="/var/mail"/>
  <files path="/etc/aliases"/>
  <files path="/etc/aliases.db"/>
  <files path="/etc/mailname"/>
  <unprotected path="/home/*/Maildir"/>
</application>
