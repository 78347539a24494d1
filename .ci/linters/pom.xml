<project xmlns="http://maven.apache.org/POM/4.0.0">
  <!-- The plug-ins of the compiler, for .ci/lint-java. -->
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.raftkv</groupId>
  <artifactId>linters</artifactId>
  <version>0</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency><groupId>com.google.errorprone</groupId><artifactId>error_prone_core</artifactId><version>2.54.0</version></dependency>
    <dependency><groupId>com.uber.nullaway</groupId><artifactId>nullaway</artifactId><version>0.14.4</version></dependency>
  </dependencies>
  <build>
    <plugins><plugin><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version></plugin></plugins>
  </build>
</project>
