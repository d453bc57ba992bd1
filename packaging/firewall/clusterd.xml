<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>clusterd links</short>
  <description>Heartbeats, cluster state and the encrypted tunnel between the two nodes of a pair.</description>
  <port protocol="tcp" port="7780"/>
  <port protocol="udp" port="7780"/>
  <port protocol="udp" port="7784"/>
</service>
