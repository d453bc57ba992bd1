<!-- wrong: a quote that is not closed, a command of blanks
     expect: 11: attribute 'command': the value has a quote (') that isn't closed
     expect: 12: attribute 'command': the value contains no program
     xsd: refuses
-->
<cluster name="c">
  <node name="alpha"><link address="192.168.50.1"/></node>
  <node name="beta"><link address="192.168.50.2"/></node>
  <quorum disk="/dev/quorum"/>
  <group name="g">
    <process name="p" command="/bin/sh -c 'exit 0"/>
    <process name="q" command="  "/>
  </group>
</cluster>
