<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent><groupId>io.raftkv.bench</groupId><artifactId>peers</artifactId><version>1</version></parent>
  <artifactId>peers-raftkv</artifactId>

  <dependencies>
    <dependency><groupId>io.raftkv.bench</groupId><artifactId>peers-harness</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>raft-service</artifactId><version>0.5.0</version></dependency>
  </dependencies>
</project>
