<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{0} - %msg%n</pattern></encoder>
  </appender>
  <logger name="io.netty" level="warn"/>
  <!-- Other clusters on the same machine are none of the tests' business. -->
  <logger name="io.raftkv.coordinator.jgroups" level="error"/>
  <logger name="org.jgroups" level="error"/>
  <root level="${raftkv.test.log:-warn}"><appender-ref ref="console"/></root>
</configuration>
