<application units="exim4.service exim.service">
  <data path="/var/mail"/>
  <unprotected path="/home/*/Maildir"/>
  <advice storage="copy" text="With copied data, a failover can lose the mail that was accepted in the last seconds, and its senders will not send it again. Only '--storage mirror' prevents that."/>
</application>
