<!-- The program throws on purpose, and reports the effects itself. -->
<configuration>
  <root level="OFF"/>
</configuration>
