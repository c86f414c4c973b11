<configuration>
  <appender name="CONSOLE" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} [%thread] %-5level %logger{36} - %msg %kvp%n</pattern>
    </encoder>
  </appender>

  <!-- Ratis logs every term and every file at INFO, and every message that a test drops at WARN. -->
  <logger name="org.apache.ratis" level="${ratis.log:-ERROR}"/>

  <root level="INFO">
    <appender-ref ref="CONSOLE"/>
  </root>
</configuration>
