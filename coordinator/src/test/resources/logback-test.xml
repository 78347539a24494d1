<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{HH:mm:ss.SSS} %-5level %logger{0} - %msg%n</pattern></encoder>
  </appender>
  <!-- JGroups warns of every peer that it tries to reach in vain, which is what tests here do all the time. -->
  <logger name="org.jgroups" level="OFF"/>
  <logger name="io.raftkv.coordinator.jgroups.NeighbourPing" level="OFF"/>
  <logger name="io.raftkv" level="WARN"/>
  <!-- Its tests are about what it warns of. -->
  <logger name="io.raftkv.coordinator.bootstrap" level="OFF"/>
  <logger name="io.raftkv.coordinator.service.BalanceSimulationTest" level="INFO"/>
  <root level="WARN"><appender-ref ref="console"/></root>
</configuration>
