<configuration>
  <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{HH:mm:ss.SSS} %-5level %thread %logger{20} - %msg%n</pattern></encoder>
  </appender>
  <!-- The simulator throws from completions and queries on purpose. -->
  <logger name="io.raftkv.raft.replica.UserCode" level="OFF"/>
  <root level="WARN"><appender-ref ref="out"/></root>
</configuration>
