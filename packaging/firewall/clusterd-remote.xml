<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>clusterd remote access</short>
  <description>The API and the web console of a node, over TLS.</description>
  <port protocol="tcp" port="7781"/>
</service>
