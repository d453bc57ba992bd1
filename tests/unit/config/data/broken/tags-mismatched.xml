<!-- wrong: tags that do not match
     expect: 7: </gruop> is not allowed here; <group> of line 6 must be closed first
     xsd: refuses
-->
<cluster name="c">
  <group name="g">
  </gruop>
</cluster>
