<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>clusterd witness</short>
  <description>The third vote that this machine gives to other pairs.</description>
  <port protocol="tcp" port="7781"/>
</service>
