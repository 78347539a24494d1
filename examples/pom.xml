<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.raftkv</groupId>
    <artifactId>raftkv-parent</artifactId>
    <version>0.5.0</version>
  </parent>
  <artifactId>examples</artifactId>
  <name>RaftKV :: examples</name>
  <description>Compiled examples: a KvClient application, a RaftCallBack service, an RPC pair on resp alone</description>

  <dependencies>
    <dependency><groupId>io.raftkv</groupId><artifactId>callback-api</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>kvclient</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>resp</artifactId></dependency>
    <dependency><groupId>org.xerial</groupId><artifactId>sqlite-jdbc</artifactId><scope>runtime</scope></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>testing</artifactId><scope>test</scope></dependency>
    <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>testkit</artifactId><scope>test</scope></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- For examples/run, which takes all other libraries from the cli. -->
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>libraries</id>
            <phase>prepare-package</phase>
            <goals><goal>copy-dependencies</goal></goals>
            <configuration>
              <includeArtifactIds>sqlite-jdbc</includeArtifactIds>
              <outputDirectory>${project.build.directory}/lib</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
