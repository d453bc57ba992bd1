<!-- wrong: no network, an address in one, nowhere to go, two families, a link-local gateway alone, one route twice
     expect: 15: attribute 'destination': "10.1.0.0" has no prefix length, such as /16; a single host is a /32
     expect: 16: attribute 'destination': "10.1.0.1/16" has bits set beyond the prefix length
     expect: 17: the route has no next hop; add the attribute 'gateway', 'interface' or both
     expect: 18: attribute 'gateway': 10.0.0.254 and fd00:1::/64 must both be IPv4 or both be IPv6
     expect: 19: attribute 'gateway': a route with a link-local address also needs the attribute 'interface'
     expect: 21: the route to 10.3.0.0/16 with metric 0 in table 254 is already used by <route name="f"> at route.xml:20
     xsd: refuses
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <route name="a" destination="10.1.0.0" gateway="10.0.0.254"/>
    <route name="b" destination="10.1.0.1/16" gateway="10.0.0.254"/>
    <route name="c" destination="10.2.0.0/16"/>
    <route name="d" destination="fd00:1::/64" gateway="10.0.0.254"/>
    <route name="e" destination="fd00:2::/64" gateway="fe80::1"/>
    <route name="f" destination="10.3.0.0/16" gateway="10.0.0.254"/>
    <route name="g1" destination="10.3.0.0/16" interface="eth0" metric="0"/>
  </group>
</cluster>
