<!-- wrong: another root element
     expect: 5: <configuration>: the root element must be <cluster name="...">
     xsd: refuses
-->
<configuration name="c"/>
