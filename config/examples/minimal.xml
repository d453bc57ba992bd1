<?xml version="1.0" encoding="UTF-8"?>
<!-- The smallest configuration: two nodes, a quorum disk and one group that does nothing. It does not need root. -->
<cluster name="minimal">
  <node name="alpha"> <link address="192.168.50.1"/> </node>
  <node name="beta">  <link address="192.168.50.2"/> </node>
  <quorum disk="/var/tmp/clusterd-quorum"/>
  <group name="try">
    <dummy name="one"/>
  </group>
</cluster>
