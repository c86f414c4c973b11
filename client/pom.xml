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

  <artifactId>client</artifactId>
  <name>Quorate: client</name>
  <description>The clusterctl command and the client library that it is built on.</description>

  <dependencies>
    <dependency>
      <groupId>io.quorate</groupId>
      <artifactId>proto</artifactId>
    </dependency>
    <!-- OkHttp is used instead of Netty because it halves the startup time of clusterctl. -->
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-okhttp</artifactId>
    </dependency>
    <!-- The HTTP/2 codec of grpc-okhttp, which SocketCall uses, reads and writes the buffers of this library. -->
    <dependency>
      <groupId>com.squareup.okio</groupId>
      <artifactId>okio</artifactId>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-stub</artifactId>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-protobuf</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.protobuf</groupId>
      <artifactId>protobuf-java</artifactId>
    </dependency>
    <dependency>
      <groupId>info.picocli</groupId>
      <artifactId>picocli</artifactId>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-core</artifactId>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.dataformat</groupId>
      <artifactId>jackson-dataformat-yaml</artifactId>
    </dependency>
    <!-- The parser of jackson-dataformat-yaml. Its node tree has the lines and the unconverted scalars that 'apply' needs. -->
    <dependency>
      <groupId>org.yaml</groupId>
      <artifactId>snakeyaml</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
    </dependency>
    <!-- Tests use this library to parse the output that the client generates. -->
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
      <scope>test</scope>
    </dependency>
    <!-- The setup of PgBouncer tests a login with this driver. -->
    <dependency>
      <groupId>org.postgresql</groupId>
      <artifactId>postgresql</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>com.tngtech.archunit</groupId>
      <artifactId>archunit-junit6</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <resources>
      <resource>
        <directory>src/main/resources</directory>
        <!-- version.txt holds the version of the build. -->
        <filtering>true</filtering>
      </resource>
    </resources>
    <plugins>
      <!-- Determines the version of the build. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <annotationProcessorPaths combine.children="append">
            <path>
              <groupId>info.picocli</groupId>
              <artifactId>picocli-codegen</artifactId>
              <version>${picocli.version}</version>
            </path>
          </annotationProcessorPaths>
        </configuration>
      </plugin>
      <!-- Collects this module's runtime libraries for the distribution, without files left by an earlier build. -->
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-clean-plugin</artifactId>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <!-- Excludes annotations, empty JARs and Google's own service messages. They are never executed, and clusterctl opens every JAR at startup. -->
        <configuration>
          <excludeArtifactIds>animal-sniffer-annotations,annotations,checker-qual,error_prone_annotations,grpc-context,j2objc-annotations,jspecify,jsr305,kotlin-stdlib-common,kotlin-stdlib-jdk7,kotlin-stdlib-jdk8,listenablefuture,okio,proto-google-common-protos</excludeArtifactIds>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
