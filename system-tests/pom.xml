<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.raftkv</groupId>
    <artifactId>raftkv-parent</artifactId>
    <version>0.5.0</version>
  </parent>
  <artifactId>system-tests</artifactId>
  <name>RaftKV :: system-tests</name>
  <description>The tests of whole clusters, of the releases, and of the rules between modules</description>

  <properties>
    <maven.install.skip>true</maven.install.skip>
    <maven.deploy.skip>true</maven.deploy.skip>
    <surefire.forks>3</surefire.forks>
  </properties>

  <dependencies>
    <dependency><groupId>io.raftkv</groupId><artifactId>cli</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>testing</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>raftkv-spring-boot</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>examples</artifactId><version>${project.version}</version><scope>test</scope></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>testkit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>raft</artifactId><type>test-jar</type></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>kvserver</artifactId><type>test-jar</type></dependency>
    <dependency><groupId>redis.clients</groupId><artifactId>jedis</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.lettuce</groupId><artifactId>lettuce-core</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.github.siom79.japicmp</groupId><artifactId>japicmp</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.junit.platform</groupId><artifactId>junit-platform-launcher</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-jar-plugin</artifactId>
        <executions><execution><id>default-jar</id><phase>none</phase></execution></executions>
      </plugin>
      <plugin>
        <!-- The class data archive, with which FastTest/start.sh runs too: a dozen processes that read and check each of
             their classes take much of the CPU time that the tests need. -->
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>class-archive</id>
            <phase>pre-integration-test</phase>
            <goals><goal>exec</goal></goals>
            <configuration>
              <executable>${project.basedir}/../bin/raftkv</executable>
              <arguments><argument>make-archive</argument></arguments>
              <outputFile>${project.build.directory}/class-archive.log</outputFile>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- A cluster of processes, started through bin/raftkv: needs the packaged launcher. -->
        <artifactId>maven-failsafe-plugin</artifactId>
        <executions>
          <execution>
            <goals><goal>integration-test</goal><goal>verify</goal></goals>
          </execution>
        </executions>
        <configuration>
          <systemPropertyVariables>
            <raftkv.launcher>${project.basedir}/../bin/raftkv</raftkv.launcher>
          </systemPropertyVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
