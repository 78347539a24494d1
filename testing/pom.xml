<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.raftkv</groupId>
    <artifactId>raftkv-parent</artifactId>
    <version>0.5.0</version>
  </parent>
  <artifactId>testing</artifactId>
  <name>RaftKV :: testing</name>
  <description>A coordinator and a cluster in the process of a test, with a JUnit extension</description>

  <properties><surefire.forks>2</surefire.forks></properties>

  <dependencies>
    <dependency><groupId>io.raftkv</groupId><artifactId>callback-api</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>kvclient</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>coordinator</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>kvserver</artifactId></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter-api</artifactId><scope>provided</scope></dependency>
    <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-launcher</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>testkit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
    <dependency><groupId>redis.clients</groupId><artifactId>jedis</artifactId><scope>test</scope></dependency>
  </dependencies>
</project>
