<!-- wrong: a mistyped attribute
     expect: 9: <group name="g">: unknown attribute 'prefered'; did you mean "preferred"? valid attributes: name, preferred, failback, failover-limit, failover-period, shares-data, client-check, finish-connections, ride-out, storage-timeout, start, priority, apart, with, after, follows-replica, order, description
     xsd: refuses
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g" prefered="alpha"><dummy name="d"/></group>
</cluster>
