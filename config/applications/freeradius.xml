<application units="freeradius.service radiusd.service">
  <!-- The accounting records and the sessions are there. -->
  <data path="/var/log/freeradius"/>
  <data path="/var/log/radius"/>
</application>
