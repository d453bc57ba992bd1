<!-- wrong: a name that CUPS refuses, one queue twice, no device, a device that is none, a model and a PPD
     expect: 14: "first floor" is not a valid CUPS queue name
     expect: 16: the queue "laser" is already used by <print-queue name="laser"> at print-queue.xml:15
     expect: 17: attribute 'device' is missing
     expect: 18: attribute 'device': "10.0.0.20:9100" is not a printer URI such as ipp://10.0.0.20/ipp/print or socket://10.0.0.20:9100; 'lpinfo -v' lists the reachable printers
     expect: 19: either the attribute 'model' or the attribute 'ppd', not both
     xsd: refuses
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <print-queue name="a" queue="first floor" device="ipp://10.0.0.20/ipp/print"/>
    <print-queue name="laser" device="ipp://10.0.0.20/ipp/print"/>
    <print-queue name="b" queue="laser" device="ipp://10.0.0.21/ipp/print"/>
    <print-queue name="d"/>
    <print-queue name="e" device="10.0.0.20:9100"/>
    <print-queue name="f" device="socket://10.0.0.20:9100" model="raw" ppd="/etc/cups/f.ppd"/>
  </group>
</cluster>
