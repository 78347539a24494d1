<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.raftkv</groupId>
    <artifactId>raftkv-parent</artifactId>
    <version>0.5.0</version>
  </parent>
  <artifactId>kvserver</artifactId>
  <name>RaftKV :: kvserver</name>
  <description>The KV server: its ports, and the replicas of its shards</description>

  <properties><surefire.forks>2</surefire.forks></properties>

  <dependencies>
    <dependency><groupId>io.raftkv</groupId><artifactId>raft</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>resp</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>access</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>admin</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>callback-api</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>store</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>rdb</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <!-- Tests join a real cluster and use it; no class of the server knows coordinator or client (ArchitectureTest). -->
    <dependency><groupId>io.raftkv</groupId><artifactId>coordinator</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>kvclient</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>raft</artifactId><type>test-jar</type></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>store</artifactId><type>test-jar</type></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>testkit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
    <dependency><groupId>redis.clients</groupId><artifactId>jedis</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- The simulated cluster, for the tests of the module transfer. -->
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <id>simulator</id>
            <goals><goal>test-jar</goal></goals>
            <configuration>
              <includes><include>io/**</include></includes>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
