<application units="winbind.service" address="last">
  <program path="/usr/sbin/winbindd"/>
  <health type="command" command="/usr/bin/wbinfo --ping" every="5s" timeout="5s" failures="3"/>
</application>
