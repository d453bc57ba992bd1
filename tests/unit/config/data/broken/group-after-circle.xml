<!-- wrong: groups that wait for each other
     expect: 9: attribute 'after' forms a dependency cycle: g -> h -> g
     xsd: cannot say: circles
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g" after="h"><dummy name="d"/></group>
  <group name="h" after="g"><dummy name="e"/></group>
</cluster>
