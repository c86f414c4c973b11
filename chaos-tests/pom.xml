<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.quorate</groupId>
    <artifactId>quorate</artifactId>
    <version>0.2.0</version>
  </parent>

  <artifactId>chaos-tests</artifactId>
  <name>Quorate: chaos tests</name>
  <description>Runs the packaged programs on container hosts and injects faults. Connects as an ordinary client and never links against the agent.</description>

  <dependencies>
    <dependency>
      <groupId>io.quorate</groupId>
      <artifactId>client</artifactId>
    </dependency>
    <dependency>
      <groupId>org.testcontainers</groupId>
      <artifactId>testcontainers</artifactId>
    </dependency>
    <dependency>
      <groupId>org.postgresql</groupId>
      <artifactId>postgresql</artifactId>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
    <dependency>
      <groupId>org.awaitility</groupId>
      <artifactId>awaitility</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit-junit6</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <properties>
    <!-- Each test lab needs the whole machine. -->
    <integration-tests.at.once>1</integration-tests.at.once>
    <!-- No test in this module needs a container engine unless one of these profiles is active. -->
    <chaos.excluded>chaos-smoke,chaos,chaos-soak,${excluded.integration-tests}</chaos.excluded>
    <chaos.groups />
  </properties>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-failsafe-plugin</artifactId>
        <configuration>
          <groups>${chaos.groups}</groups>
          <excludedGroups>${chaos.excluded}</excludedGroups>
          <environmentVariables>
            <!-- The tests remove their own resources, including those left by a killed run, so no cleanup image is pulled. -->
            <TESTCONTAINERS_RYUK_DISABLED>true</TESTCONTAINERS_RYUK_DISABLED>
            <!-- The tests do not use ports on the engine's host. Without this setting, a machine that appears to be a container would pull
                 an image to determine the host's address. -->
            <TESTCONTAINERS_HOST_OVERRIDE>localhost</TESTCONTAINERS_HOST_OVERRIDE>
          </environmentVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>chaos-smoke</id>
      <properties>
        <chaos.excluded>${excluded.integration-tests}</chaos.excluded>
        <chaos.groups>chaos-smoke</chaos.groups>
      </properties>
    </profile>
    <profile>
      <id>chaos</id>
      <properties>
        <chaos.excluded>nothing</chaos.excluded>
        <chaos.groups>chaos</chaos.groups>
      </properties>
    </profile>
    <profile>
      <id>chaos-soak</id>
      <properties>
        <chaos.excluded>nothing</chaos.excluded>
        <chaos.groups>chaos-soak</chaos.groups>
      </properties>
    </profile>
  </profiles>
</project>
