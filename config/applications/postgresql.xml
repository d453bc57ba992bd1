<application units="postgres.service postgresql*.service">
  <client library="libpq.so*"/>
</application>
