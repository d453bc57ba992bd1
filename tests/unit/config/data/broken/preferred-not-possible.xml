<!-- wrong: a preferred node that is not possible
     expect: 9: attribute 'preferred': node "beta" is not allowed to run all of the group's resources; check the attribute 'possible' of each resource
     xsd: cannot say: names within a list
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g" preferred="beta"><dummy name="d" possible="alpha"/></group>
</cluster>
