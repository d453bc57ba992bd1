<application units="named.service bind9.service">
  <!-- BIND listens on each address as it appears. -->
  <health port="53"/>
</application>
