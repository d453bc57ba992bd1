<!-- wrong: names that are none, a name outside of its zone, one that points at nothing, one that two have
     expect: 14: attribute 'dns-name': "www" isn't a fully qualified name, such as www.example.com
     expect: 15: attribute 'dns-name': "-a.example.com" isn't a fully qualified name
     expect: 16: the name www.example.com isn't in zone example.org
     expect: 17: the DNS name has no address to point to; make the resource depend on an <ip-address> in the same group, or add address="..."
     expect: 18: the name www.example.com is already used by <network-name name="c"> at network-name.xml:16
     xsd: refuses
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <network-name name="a" dns-name="www" server="10.0.0.53" key-file="/k" address="10.0.0.1"/>
    <network-name name="b" dns-name="-a.example.com" server="10.0.0.53" key-file="/k" address="10.0.0.1"/>
    <network-name name="c" dns-name="www.example.com" zone="example.org" server="10.0.0.53" key-file="/k" address="10.0.0.1"/>
    <network-name name="d" dns-name="ftp.example.com" server="10.0.0.53" key-file="/k"/>
    <network-name name="e" dns-name="WWW.example.com." server="10.0.0.53" key-file="/k" address="10.0.0.1"/>
  </group>
</cluster>
