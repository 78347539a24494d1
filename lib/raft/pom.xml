<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.raftkv</groupId>
    <artifactId>raftkv-parent</artifactId>
    <version>0.5.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>raft</artifactId>
  <name>RaftKV :: raft</name>
  <description>Raft consensus library: core, log, snapshots, driver, Netty transport</description>

  <dependencies>
    <dependency><groupId>io.raftkv</groupId><artifactId>net</artifactId></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-transport</artifactId></dependency>
    <dependency><groupId>io.netty</groupId><artifactId>netty-codec-base</artifactId></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>testkit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
  </dependencies>

  <properties><plantedBugs.phase>none</plantedBugs.phase><surefire.forks>3</surefire.forks></properties>

  <profiles>
    <profile>
      <id>full</id>
      <properties><plantedBugs.phase>test</plantedBugs.phase></properties>
    </profile>
    <profile>
      <id>simulations</id>
      <properties><plantedBugs.phase>test</plantedBugs.phase></properties>
    </profile>
    <profile>
      <!-- ./mvnw -Dtest=NAME test: runs chosen tests once. -->
      <id>chosen-tests</id>
      <activation><property><name>test</name></property></activation>
      <properties><plantedBugs.phase>none</plantedBugs.phase></properties>
    </profile>
  </profiles>

  <build>
    <plugins>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <executions>
          <execution>
            <id>default-test</id>
            <configuration>
              <excludes><exclude>**/*$*</exclude><exclude>**/PlantedBugsTest.java</exclude></excludes>
            </configuration>
          </execution>
          <execution>
            <!-- Runs new classes for each bug, but only for a moment. The optimizing compiler would double the CPU time. -->
            <id>planted-bugs</id>
            <phase>${plantedBugs.phase}</phase>
            <goals><goal>test</goal></goals>
            <configuration>
              <includes><include>**/PlantedBugsTest.java</include></includes>
              <argLine>${surefire.argLine} -XX:TieredStopAtLevel=1</argLine>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- The simulator, for those who simulate a state machine of their own. -->
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <id>simulator</id>
            <goals><goal>test-jar</goal></goals>
            <configuration>
              <archive><manifestEntries><Automatic-Module-Name>io.raftkv.raft.sim</Automatic-Module-Name></manifestEntries></archive>
              <includes><include>io/raftkv/raft/sim/**</include></includes>
              <excludes><exclude>**/*Test*.class</exclude></excludes>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
