<?xml version="1.0" encoding="UTF-8"?>
<!-- Only -Pfull builds this module: the Kotlin compiler is large and slow. -->
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.raftkv</groupId>
    <artifactId>raftkv-parent</artifactId>
    <version>0.5.0</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>
  <artifactId>kotlin-example</artifactId>
  <name>RaftKV :: Kotlin example</name>
  <description>A Kotlin program on the Raft library, whose callbacks throw checked exceptions</description>

  <properties>
    <raftkv.javaModule>io.raftkv.examples.kotlin</raftkv.javaModule>
    <!-- The daemon of the compiler would outlive the build. -->
    <kotlin.compiler.daemon>false</kotlin.compiler.daemon>
    <kotlin.version>2.5.0</kotlin.version>
    <maven.deploy.skip>true</maven.deploy.skip>
  </properties>

  <dependencies>
    <dependency><groupId>io.raftkv</groupId><artifactId>raft</artifactId></dependency>
    <dependency><groupId>org.jetbrains.kotlin</groupId><artifactId>kotlin-stdlib</artifactId><version>${kotlin.version}</version></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><scope>test</scope></dependency>
    <!-- Builds this module last, and so alone: the Kotlin compiler can fail beside other modules of a parallel build. -->
    <dependency><groupId>io.raftkv</groupId><artifactId>system-tests</artifactId><version>${project.version}</version><type>pom</type><scope>test</scope></dependency>
  </dependencies>

  <build>
    <sourceDirectory>src/main/kotlin</sourceDirectory>
    <testSourceDirectory>src/test/kotlin</testSourceDirectory>
    <plugins>
      <plugin>
        <groupId>org.jetbrains.kotlin</groupId>
        <artifactId>kotlin-maven-plugin</artifactId>
        <version>${kotlin.version}</version>
        <configuration>
          <jvmTarget>${maven.compiler.release}</jvmTarget>
          <args><arg>-Werror</arg></args>
        </configuration>
        <executions><execution><id>kotlin</id><goals><goal>compile</goal><goal>test-compile</goal></goals></execution></executions>
      </plugin>
      <plugin>
        <groupId>com.diffplug.spotless</groupId>
        <artifactId>spotless-maven-plugin</artifactId>
        <configuration>
          <kotlin><ktfmt><version>0.64</version><style>KOTLINLANG</style><maxWidth>120</maxWidth></ktfmt></kotlin>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
