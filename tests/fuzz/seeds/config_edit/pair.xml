<?xml version="1.0"?>
<!-- <group name="g"> -->
<cluster name="c"><node name="a"><link address="10.0.0.1"/></node><node name="b"><link address="10.0.0.2"/></node>
  <group name='&#103;' description="a > b"><dummy name="x"/> <dummy name = "y" depends='x'></dummy>
    <dummy name="z" depends="x or (y and x)"/> <!-- </group> -->
  </group >
  <group name="h" after="g"><dummy name="w"/></group>
</cluster>
