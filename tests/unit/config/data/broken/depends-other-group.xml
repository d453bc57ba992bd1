<!-- wrong: a dependency on a resource of another group
     expect: 11: "one" isn't a resource of group "h"; the named resource is in another group, and a resource can depend only on resources of its own group
     xsd: cannot say: names within an expression
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g"><dummy name="one"/></group>
  <group name="h">
    <dummy name="two" depends="one"/>
  </group>
</cluster>
