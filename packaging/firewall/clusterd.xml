<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>clusterd links</short>
  <description>Heartbeats and cluster state between the two nodes of a pair.</description>
  <port protocol="tcp" port="7780"/>
  <port protocol="udp" port="7780"/>
</service>
