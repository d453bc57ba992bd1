<application units="winbind.service" address="last">
  <program path="/usr/sbin/winbindd"/>
  <!-- A busy winbind responds late, and its restart disconnects all clients. -->
  <health type="command" command="/usr/bin/wbinfo --ping" every="15s" timeout="15s" failures="3"/>
</application>
