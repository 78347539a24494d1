<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.raftkv</groupId>
    <artifactId>raftkv-parent</artifactId>
    <version>0.5.0</version>
  </parent>
  <artifactId>transfer</artifactId>
  <name>RaftKV :: transfer</name>
  <description>Moves data: backup, archive, import, mirror, and the sharing of a database</description>

  <properties>
    <aws.version>2.61.10</aws.version>
  </properties>

  <dependencies>
    <dependency><groupId>io.raftkv</groupId><artifactId>kvserver</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>kvclient</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>overview</artifactId></dependency>
    <!-- For s3://, with the HTTP client of the JDK. The module sts gets the credentials of pods in Kubernetes. -->
    <dependency>
      <groupId>software.amazon.awssdk</groupId><artifactId>s3</artifactId><version>${aws.version}</version>
      <exclusions>
        <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>netty-nio-client</artifactId></exclusion>
        <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>apache5-client</artifactId></exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>software.amazon.awssdk</groupId><artifactId>sts</artifactId><version>${aws.version}</version><scope>runtime</scope>
      <exclusions>
        <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>netty-nio-client</artifactId></exclusion>
        <exclusion><groupId>software.amazon.awssdk</groupId><artifactId>apache5-client</artifactId></exclusion>
      </exclusions>
    </dependency>
    <dependency><groupId>software.amazon.awssdk</groupId><artifactId>url-connection-client</artifactId><version>${aws.version}</version></dependency>
    <!-- The simulation of archives runs on the simulated cluster of kvserver. -->
    <dependency><groupId>io.raftkv</groupId><artifactId>kvserver</artifactId><type>test-jar</type></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>raft</artifactId><type>test-jar</type></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>coordinator</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>testkit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
  </dependencies>
</project>
