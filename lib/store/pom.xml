<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.raftkv</groupId>
    <artifactId>raftkv-parent</artifactId>
    <version>0.5.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>store</artifactId>
  <name>RaftKV :: store</name>
  <description>The data model that each replica of a shard replays: storage engine, Redis commands, log entries</description>

  <properties><surefire.forks>2</surefire.forks></properties>

  <dependencies>
    <dependency><groupId>io.raftkv</groupId><artifactId>raft</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>protocol</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>access</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>lua</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>rdb</artifactId></dependency>
    <dependency><groupId>org.rocksdb</groupId><artifactId>rocksdbjni</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>testkit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- For the tests of kvserver: the models of the engine, and the tests that must find planted bugs. -->
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <id>models</id>
            <goals><goal>test-jar</goal></goals>
            <configuration><includes><include>io/**</include></includes></configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
