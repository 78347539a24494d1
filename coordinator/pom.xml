<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.raftkv</groupId>
    <artifactId>raftkv-parent</artifactId>
    <version>0.5.0</version>
  </parent>
  <artifactId>coordinator</artifactId>
  <name>RaftKV :: coordinator</name>
  <description>Slots, members, epochs and the shard map; Raft over JGroups</description>

  <!-- Most of these tests wait for several nodes. -->
  <properties><surefire.forks>3</surefire.forks></properties>

  <dependencies>
    <dependency><groupId>io.raftkv</groupId><artifactId>raft</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>ledger</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>resp</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>access</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>overview</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>admin</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>callback-api</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>org.jgroups</groupId><artifactId>jgroups</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>raft</artifactId><type>test-jar</type></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>testkit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
  </dependencies>
</project>
