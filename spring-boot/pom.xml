<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.raftkv</groupId>
    <artifactId>raftkv-parent</artifactId>
    <version>0.5.0</version>
  </parent>
  <!-- Spring reserves the names that begin with spring-boot. -->
  <artifactId>raftkv-spring-boot</artifactId>
  <name>RaftKV :: spring-boot</name>
  <description>Auto-configuration for Spring Boot: ServiceClient, KvClient, a health indicator and a LockProvider for ShedLock</description>

  <properties>
    <raftkv.javaModule>io.raftkv.spring</raftkv.javaModule>
    <!-- Spring parses these classes itself. Before Boot 3.4.4, it refuses those of Java 25, also when it runs there. -->
    <maven.compiler.release>17</maven.compiler.release>
    <spring-boot.version>4.2.1</spring-boot.version>
    <spring-boot3.version>3.5.16</spring-boot3.version>
    <shedlock.version>7.12.0</shedlock.version>
    <!-- Later versions of the test kit are not published. -->
    <shedlock-kit.version>6.6.1</shedlock-kit.version>
  </properties>

  <dependencies>
    <dependency><groupId>io.raftkv</groupId><artifactId>callback-api</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>kvclient</artifactId></dependency>
    <!-- Provided: the application chooses their versions, and needs only the first one. -->
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-autoconfigure</artifactId><version>${spring-boot.version}</version><scope>provided</scope></dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-health</artifactId><version>${spring-boot.version}</version><scope>provided</scope></dependency>
    <dependency>
      <groupId>org.springframework.boot</groupId><artifactId>spring-boot-actuator</artifactId><version>${spring-boot3.version}</version><scope>provided</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>net.javacrumbs.shedlock</groupId><artifactId>shedlock-core</artifactId><version>${shedlock.version}</version><scope>provided</scope></dependency>

    <dependency>
      <groupId>net.javacrumbs.shedlock</groupId><artifactId>shedlock-spring</artifactId><version>${shedlock.version}</version><scope>test</scope>
      <!-- It would replace a part of Spring by an older version. -->
      <exclusions><exclusion><groupId>org.springframework</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency>
      <groupId>net.javacrumbs.shedlock</groupId><artifactId>shedlock-test-support</artifactId><version>${shedlock-kit.version}</version><scope>test</scope>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-test</artifactId><version>${spring-boot.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>testing</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>testkit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- Describes the properties for editors. -->
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <annotationProcessorPaths combine.children="append">
            <path><groupId>org.springframework.boot</groupId><artifactId>spring-boot-configuration-processor</artifactId><version>${spring-boot.version}</version></path>
          </annotationProcessorPaths>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
