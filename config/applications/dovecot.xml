<application units="dovecot.service">
  <data path="/var/mail"/>
  <unprotected path="/home/*/Maildir"/>
  <unprotected path="/home/*/mail"/>
  <advice text="The passwords of Unix accounts are not copied. If Dovecot checks them, set them on both nodes."/>
</application>
