<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.raftkv</groupId>
    <artifactId>raftkv-parent</artifactId>
    <version>0.5.0</version>
  </parent>
  <artifactId>cli</artifactId>
  <name>RaftKV :: cli</name>
  <description>The raftkv launcher: coordinator, server, shell, ctl, bench, dev</description>

  <properties>
    <!-- The archives take some seconds; who only runs from the checkout sets this to true. -->
    <raftkv.skipDistribution>false</raftkv.skipDistribution>
    <!-- Where bin/raftkv finds the jars, also after a build with the profile start. -->
    <raftkv.lib>${project.basedir}/target/lib</raftkv.lib>
    <surefire.forks>2</surefire.forks>
  </properties>

  <dependencies>
    <dependency><groupId>io.raftkv</groupId><artifactId>kvserver</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>coordinator</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>kvclient</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>transfer</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>overview</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>raft-service</artifactId></dependency>
    <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId></dependency>
    <dependency><groupId>org.jline</groupId><artifactId>jline</artifactId></dependency>
    <dependency><groupId>org.hdrhistogram</groupId><artifactId>HdrHistogram</artifactId></dependency>
    <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>raft</artifactId><type>test-jar</type></dependency>
    <dependency><groupId>io.raftkv</groupId><artifactId>testkit</artifactId><scope>test</scope></dependency>
  </dependencies>

  <profiles>
    <profile>
      <id>start</id>
      <properties><raftkv.skipDistribution>true</raftkv.skipDistribution></properties>
    </profile>
  </profiles>

  <build>
    <plugins>
      <plugin>
        <!-- The jar lies beside its dependencies and names them, so that one class path fits the checkout, the
             distribution and the class data archive. -->
        <artifactId>maven-jar-plugin</artifactId>
        <configuration>
          <outputDirectory>${raftkv.lib}</outputDirectory>
          <archive>
            <manifest>
              <mainClass>io.raftkv.cli.Main</mainClass>
              <addClasspath>true</addClasspath>
              <!-- As they are copied: reactor and repository name snapshots differently. -->
              <useUniqueVersions>false</useUniqueVersions>
              <addDefaultImplementationEntries>true</addDefaultImplementationEntries>
            </manifest>
          </archive>
        </configuration>
      </plugin>
      <plugin>
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <!-- The launcher and all packages take what is in these folders, so nothing of an earlier build may stay. The next plugin
                 copies the libraries again with their times, which keeps the class data archive valid. -->
            <id>earlier-builds</id>
            <phase>prepare-package</phase>
            <goals><goal>run</goal></goals>
            <configuration>
              <target>
                <mkdir dir="${raftkv.lib}"/>
                <delete>
                  <fileset dir="${raftkv.lib}" includes="*.jar" excludes="cli-${project.version}.jar,rocksdbjni-${rocksdb.version}.jar"/>
                  <fileset dir="${raftkv.lib}/.." includes="raftkv-*.tar.gz,raftkv-*.zip"
                      excludes="raftkv-${project.version}.tar.gz,raftkv-${project.version}.zip"/>
                </delete>
              </target>
            </configuration>
          </execution>
          <execution>
            <!-- BuildInfo reads the file in the jar, and FastTest/start.sh the one beside the jar. Both are only written if the commit
                 has changed, so that the jar is not packed again otherwise. -->
            <id>commit</id>
            <phase>prepare-package</phase>
            <goals><goal>run</goal></goals>
            <configuration>
              <target>
                <exec executable="sh" failifexecutionfails="false" failonerror="true" logError="true" outputproperty="raftkv.commit">
                  <arg file="${project.basedir}/../.mvn/commit"/>
                </exec>
                <!-- Only takes effect on a system without sh. -->
                <property name="raftkv.commit" value="unknown"/>
                <echo file="${project.build.directory}/commit" message="${raftkv.commit}"/>
                <copy todir="${raftkv.lib}" overwrite="true">
                  <fileset file="${project.build.directory}/commit"><different targetdir="${raftkv.lib}"/></fileset>
                </copy>
                <copy file="${raftkv.lib}/commit" todir="${project.build.outputDirectory}/META-INF/raftkv" granularity="0"/>
              </target>
            </configuration>
          </execution>
          <execution>
            <!-- RocksDB comes with its native library for 15 systems, 84 MB. Those of Linux and macOS are enough. -->
            <id>rocksdb</id>
            <phase>prepare-package</phase>
            <goals><goal>run</goal></goals>
            <configuration>
              <target>
                <zip destfile="${raftkv.lib}/rocksdbjni-${rocksdb.version}.jar">
                  <zipfileset src="${org.rocksdb:rocksdbjni:jar}"
                      includes="META-INF/**,org/**,librocksdbjni-linux64.so,librocksdbjni-linux-aarch64.so,librocksdbjni-osx-*"/>
                </zip>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>libraries</id>
            <phase>prepare-package</phase>
            <goals><goal>copy-dependencies</goal></goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <excludeArtifactIds>rocksdbjni</excludeArtifactIds>
              <outputDirectory>${raftkv.lib}</outputDirectory>
              <useBaseVersion>true</useBaseVersion>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-assembly-plugin</artifactId>
        <executions>
          <execution>
            <id>distribution</id>
            <phase>package</phase>
            <goals><goal>single</goal></goals>
            <configuration>
              <skipAssembly>${raftkv.skipDistribution}</skipAssembly>
              <descriptors><descriptor>src/main/assembly/distribution.xml</descriptor></descriptors>
              <finalName>raftkv-${project.version}</finalName>
              <appendAssemblyId>false</appendAssemblyId>
              <attach>false</attach>
              <tarLongFileMode>posix</tarLongFileMode>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
