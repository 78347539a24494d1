<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.raftkv</groupId>
  <artifactId>raftkv-parent</artifactId>
  <version>0.5.0</version>
  <packaging>pom</packaging>
  <name>RaftKV</name>
  <description>A sharded, Raft-replicated key-value store that speaks the Redis protocol</description>
  <licenses>
    <!-- The text belongs into the file LICENSE: all packages take it from there. -->
    <license><name>See the file LICENSE</name></license>
  </licenses>

  <modules>
    <module>lib/testkit</module>
    <module>lib/ledger</module>
    <module>lib/net</module>
    <module>lib/admin</module>
    <module>lib/resp</module>
    <module>lib/raft</module>
    <module>lib/protocol</module>
    <module>lib/service</module>
    <module>callback-api</module>
    <module>lib/lua</module>
    <module>lib/rdb</module>
    <module>lib/access</module>
    <module>lib/store</module>
    <module>overview</module>
    <module>coordinator</module>
    <module>kvclient</module>
    <module>kvserver</module>
    <module>transfer</module>
    <module>cli</module>
    <module>testing</module>
    <module>spring-boot</module>
    <module>examples</module>
    <module>system-tests</module>
  </modules>

  <properties>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <project.build.outputTimestamp>2026-01-01T00:00:00Z</project.build.outputTimestamp>
    <!-- The name of the Java module; a Maven module whose name is no Java name sets it. -->
    <raftkv.javaModule>io.raftkv.${project.artifactId}</raftkv.javaModule>
    <!-- An install leaves a POM under each earlier version, so that projects which name one still build. Ant fills in @{old}.
         The POM is written into the repository directly, because the goal install-file stops all other modules of a parallel build. -->
    <raftkv.oldPom>${settings.localRepository}/io/raftkv/${project.artifactId}/@{old}/${project.artifactId}-@{old}.pom</raftkv.oldPom>
    <!-- If this POM has the profile relocation, it is that of a real release from 0.4.0 on. Then no module of that version is relocated:
         a release never changes, and its jars do not work beside those of another one. -->
    <raftkv.oldParent>${settings.localRepository}/io/raftkv/raftkv-parent/@{old}/raftkv-parent-@{old}.pom</raftkv.oldParent>
    <!-- Spotless leaves out the files that are as in this commit. They have the format of an earlier version of the formatter. -->
    <format.since>622cbfb3</format.since>
    <netty.version>4.2.22.Final</netty.version>
    <prometheus.version>1.10.0</prometheus.version>
    <jackson.version>2.23.1</jackson.version>
    <slf4j.version>2.0.20</slf4j.version>
    <logback.version>1.6.10</logback.version>
    <rocksdb.version>11.14.0</rocksdb.version>
    <junit.version>6.1.3</junit.version>
    <!-- Page faults are slow on virtual machines. Only Linux has the flag for huge pages. -->
    <tests.heap>-XX:+UseSerialGC -Xmx1g -XX:+IgnoreUnrecognizedVMOptions -XX:+UseTransparentHugePages</tests.heap>
    <!-- The report of a leaked buffer shows its allocation and this many of its uses. Recording uses takes a sixth of the CPU time. -->
    <leaks.uses>0</leaks.uses>
    <!-- As in bin/raftkv. The examples and the programs that tests start themselves run without these flags. -->
    <tests.flags>--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow -XX:+UnlockDiagnosticVMOptions -XX:-ReduceAllocationMerges</tests.flags>
    <!-- Extra JVM flags for forked tests; a module may add to it. -->
    <surefire.argLine>${tests.heap} ${tests.flags} -Dio.netty.leakDetection.level=paranoid -Dio.netty.leakDetection.targetRecords=${leaks.uses} -Djdk.attach.allowAttachSelf=true</surefire.argLine>
    <!-- Most tests end before the optimizing compiler has paid for its CPU time. -->
    <surefire.compiler>-XX:TieredStopAtLevel=1</surefire.compiler>
    <!-- Each JVM needs some seconds to warm up. Modules with many tests, or with tests that mostly wait, set more. -->
    <surefire.forks>1</surefire.forks>
    <!-- Failsafe itself ignores -DskipTests. -->
    <skipTests>false</skipTests>
    <skipITs>${skipTests}</skipITs>
    <!-- Tests with this tag are slow, or need another program. -->
    <excludedGroups>full</excludedGroups>
    <!-- Those share the cores with a dozen processes that they test. -->
    <failsafe.forks>2</failsafe.forks>
    <failsafe.argLine>${tests.heap} ${tests.flags} -XX:TieredStopAtLevel=1 -Djdk.attach.allowAttachSelf=true</failsafe.argLine>
  </properties>

  <dependencyManagement>
    <dependencies>
      <dependency><groupId>io.netty</groupId><artifactId>netty-bom</artifactId><version>${netty.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>io.prometheus</groupId><artifactId>prometheus-metrics-model</artifactId><version>${prometheus.version}</version></dependency>
      <dependency><groupId>io.prometheus</groupId><artifactId>prometheus-metrics-exposition-textformats</artifactId><version>${prometheus.version}</version></dependency>
      <dependency><groupId>io.prometheus</groupId><artifactId>prometheus-metrics-instrumentation-jvm</artifactId><version>${prometheus.version}</version></dependency>
      <dependency><groupId>org.junit</groupId><artifactId>junit-bom</artifactId><version>${junit.version}</version><type>pom</type><scope>import</scope></dependency>
      <dependency><groupId>io.raftkv</groupId><artifactId>testkit</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftkv</groupId><artifactId>net</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftkv</groupId><artifactId>resp</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftkv</groupId><artifactId>raft</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftkv</groupId><artifactId>raft</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
      <dependency><groupId>io.raftkv</groupId><artifactId>protocol</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftkv</groupId><artifactId>raft-service</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftkv</groupId><artifactId>callback-api</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftkv</groupId><artifactId>coordinator</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftkv</groupId><artifactId>admin</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftkv</groupId><artifactId>overview</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftkv</groupId><artifactId>access</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftkv</groupId><artifactId>lua</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftkv</groupId><artifactId>rdb</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftkv</groupId><artifactId>store</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftkv</groupId><artifactId>store</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
      <dependency><groupId>io.raftkv</groupId><artifactId>ledger</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftkv</groupId><artifactId>kvclient</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftkv</groupId><artifactId>kvserver</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftkv</groupId><artifactId>kvserver</artifactId><version>${project.version}</version><type>test-jar</type><scope>test</scope></dependency>
      <dependency><groupId>io.raftkv</groupId><artifactId>transfer</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>io.raftkv</groupId><artifactId>testing</artifactId><version>${project.version}</version></dependency>
      <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-api</artifactId><version>${slf4j.version}</version></dependency>
      <dependency><groupId>ch.qos.logback</groupId><artifactId>logback-classic</artifactId><version>${logback.version}</version></dependency>
      <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId><version>1.0.1</version></dependency>
      <dependency><groupId>org.rocksdb</groupId><artifactId>rocksdbjni</artifactId><version>${rocksdb.version}</version></dependency>
      <dependency><groupId>com.fasterxml.jackson.dataformat</groupId><artifactId>jackson-dataformat-yaml</artifactId><version>${jackson.version}</version></dependency>
      <dependency><groupId>org.jgroups</groupId><artifactId>jgroups</artifactId><version>5.5.9.Final</version></dependency>
      <dependency><groupId>info.picocli</groupId><artifactId>picocli</artifactId><version>4.7.7</version></dependency>
      <dependency><groupId>org.jline</groupId><artifactId>jline</artifactId><version>4.7.1</version></dependency>
      <dependency><groupId>org.mvnpm</groupId><artifactId>htm</artifactId><version>3.1.1</version></dependency>
      <dependency><groupId>org.hdrhistogram</groupId><artifactId>HdrHistogram</artifactId><version>2.2.2</version></dependency>
      <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><version>3.27.7</version></dependency>
      <dependency><groupId>org.awaitility</groupId><artifactId>awaitility</artifactId><version>4.4.1</version></dependency>
      <dependency><groupId>com.tngtech.archunit</groupId><artifactId>archunit</artifactId><version>1.5.1</version></dependency>
      <dependency><groupId>com.github.siom79.japicmp</groupId><artifactId>japicmp</artifactId><version>1.1.0</version></dependency>
      <dependency><groupId>org.xerial</groupId><artifactId>sqlite-jdbc</artifactId><version>3.55.0.0</version></dependency>
      <dependency><groupId>redis.clients</groupId><artifactId>jedis</artifactId><version>8.0.2</version></dependency>
      <dependency><groupId>io.lettuce</groupId><artifactId>lettuce-core</artifactId><version>7.9.0.RELEASE</version></dependency>
    </dependencies>
  </dependencyManagement>

  <dependencies>
    <dependency><groupId>org.jspecify</groupId><artifactId>jspecify</artifactId></dependency>
    <dependency><groupId>org.junit.jupiter</groupId><artifactId>junit-jupiter</artifactId><scope>test</scope></dependency>
    <dependency><groupId>org.assertj</groupId><artifactId>assertj-core</artifactId><scope>test</scope></dependency>
  </dependencies>

  <profiles>
    <profile>
      <!-- ./mvnw -Pfull verify: all tests. With -Dgroups=full, only those that ./mvnw verify leaves out. -->
      <id>full</id>
      <modules><module>examples/kotlin</module></modules>
      <properties><excludedGroups/><surefire.forks>2</surefire.forks><failsafe.forks>1</failsafe.forks></properties>
    </profile>
    <profile>
      <!-- ./mvnw -Pbuilt test: runs tests on the classes and jars of an earlier build, and changes none of them. So several such runs can
           share a checkout, each with its own -DtempDir. -->
      <id>built</id>
      <properties>
        <enforcer.skip>true</enforcer.skip>
        <maven.main.skip>true</maven.main.skip>
      </properties>
      <build>
        <plugins>
          <plugin><artifactId>maven-resources-plugin</artifactId><configuration><skip>true</skip></configuration></plugin>
          <plugin>
            <artifactId>maven-compiler-plugin</artifactId>
            <executions><execution><id>default-testCompile</id><configuration><skip>true</skip></configuration></execution></executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- ./mvnw -Psimulations test: the long tests that run on virtual time. -->
      <id>simulations</id>
      <properties>
        <groups>full &amp; simulation &amp; !soak</groups>
        <excludedGroups/>
        <!-- As in bin/raftkv. With its defaults, the optimizing compiler takes as much CPU time as these tests. -->
        <surefire.compiler>-XX:EscapeAnalysisTimeout=0.1 -XX:InlineSmallCode=1000</surefire.compiler>
      </properties>
    </profile>
    <profile>
      <!-- ./mvnw -Dtest=NAME test: a test that is named runs, whatever its tag is. -->
      <id>chosen-tests</id>
      <activation><property><name>test</name></property></activation>
      <properties><excludedGroups/><surefire.compiler/></properties>
    </profile>
    <profile>
      <id>chosen-integration-tests</id>
      <activation><property><name>it.test</name></property></activation>
      <properties><excludedGroups/></properties>
    </profile>
    <profile>
      <!-- For FastTest/start.sh: only the jars, without checks and tests. The classes have a folder of their own, so that a later
           build does not take them for checked ones. -->
      <id>start</id>
      <build>
        <directory>${project.basedir}/target/start</directory>
        <plugins>
          <plugin>
            <artifactId>maven-enforcer-plugin</artifactId>
            <executions><execution><id>versions</id><phase>none</phase></execution></executions>
          </plugin>
          <plugin>
            <artifactId>maven-resources-plugin</artifactId>
            <executions><execution><id>default-testResources</id><phase>none</phase></execution></executions>
          </plugin>
          <plugin>
            <artifactId>maven-compiler-plugin</artifactId>
            <executions>
              <execution><id>default-testCompile</id><phase>none</phase></execution>
            </executions>
          </plugin>
          <plugin>
            <artifactId>maven-surefire-plugin</artifactId>
            <executions><execution><id>default-test</id><phase>none</phase></execution></executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- ./mvnw -Ppackages -DskipTests package: see docs/reference/releases.md. -->
      <id>packages</id>
      <modules><module>packages</module></modules>
    </profile>
    <profile>
      <!-- The libraries with sources and Javadoc, as repositories want them: see docs/reference/releases.md. -->
      <id>release</id>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-source-plugin</artifactId>
            <version>3.5.0</version>
            <executions><execution><id>sources</id><goals><goal>jar-no-fork</goal></goals></execution></executions>
          </plugin>
          <plugin>
            <artifactId>maven-javadoc-plugin</artifactId>
            <executions><execution><id>javadoc</id><goals><goal>jar</goal></goals></execution></executions>
          </plugin>
        </plugins>
      </build>
    </profile>
    <profile>
      <!-- Relocates the old versions of each module to the present one, with all its classifiers. -->
      <id>relocation</id>
      <activation><file><exists>${basedir}/src/main/java/io/raftkv</exists></file></activation>
      <build>
        <plugins>
          <plugin>
            <artifactId>maven-antrun-plugin</artifactId>
            <executions>
              <execution>
                <id>relocation</id>
                <phase>install</phase>
                <goals><goal>run</goal></goals>
                <configuration>
                  <target xmlns:unless="ant:unless">
                    <macrodef name="relocate">
                      <attribute name="old"/>
                      <sequential>
                        <condition property="released.@{old}">
                          <resourcecontains resource="${raftkv.oldParent}" substring="&lt;id>relocation&lt;"/>
                        </condition>
                        <echo file="${raftkv.oldPom}" unless:set="released.@{old}"><![CDATA[
                          <project xmlns="http://maven.apache.org/POM/4.0.0">
                            <modelVersion>4.0.0</modelVersion>
                            <groupId>${project.groupId}</groupId>
                            <artifactId>${project.artifactId}</artifactId>
                            <version>@{old}</version>
                            <packaging>pom</packaging>
                            <distributionManagement>
                              <relocation><version>${project.version}</version></relocation>
                            </distributionManagement>
                          </project>
                        ]]></echo>
                      </sequential>
                    </macrodef>
                    <relocate old="0.1.0-SNAPSHOT"/>
                    <relocate old="0.4.0"/>
                  </target>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>

  <build>
    <pluginManagement>
      <plugins>
        <plugin><artifactId>maven-clean-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><artifactId>maven-resources-plugin</artifactId><version>3.5.0</version></plugin>
        <plugin><artifactId>maven-jar-plugin</artifactId><version>3.5.1</version>
          <configuration>
            <archive>
              <manifest><addDefaultImplementationEntries>true</addDefaultImplementationEntries></manifest>
              <manifestEntries><Automatic-Module-Name>${raftkv.javaModule}</Automatic-Module-Name></manifestEntries>
            </archive>
          </configuration>
        </plugin>
        <plugin><artifactId>maven-install-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><artifactId>maven-deploy-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><artifactId>maven-dependency-plugin</artifactId><version>3.11.0</version></plugin>
        <plugin><artifactId>maven-antrun-plugin</artifactId><version>3.2.0</version></plugin>
        <plugin><artifactId>maven-assembly-plugin</artifactId><version>3.8.0</version></plugin>
        <plugin><groupId>org.codehaus.mojo</groupId><artifactId>exec-maven-plugin</artifactId><version>3.8.1</version></plugin>
        <plugin><artifactId>maven-failsafe-plugin</artifactId><version>3.7.0</version>
          <configuration>
            <argLine>${failsafe.argLine}</argLine>
            <forkCount>${failsafe.forks}</forkCount>
            <trimStackTrace>false</trimStackTrace>
          </configuration>
        </plugin>
        <plugin>
          <artifactId>maven-compiler-plugin</artifactId>
          <version>3.16.0</version>
          <configuration>
            <parameters>true</parameters>
          </configuration>
        </plugin>
        <plugin>
          <!-- ./mvnw -pl lib/service,testing,spring-boot -am -DskipTests package javadoc:javadoc -->
          <artifactId>maven-javadoc-plugin</artifactId>
          <version>3.12.0</version>
          <configuration>
            <show>public</show>
            <doclint>all,-missing</doclint>
            <failOnWarnings>true</failOnWarnings>
            <quiet>true</quiet>
          </configuration>
        </plugin>
        <plugin>
          <artifactId>maven-surefire-plugin</artifactId>
          <version>3.7.0</version>
          <configuration>
            <argLine>${surefire.argLine} ${surefire.compiler}</argLine>
            <!-- The rules need only the names of foreign classes. Reading those takes most of their time. -->
            <systemPropertyVariables>
              <archunit.resolveMissingDependenciesFromClassPath>false</archunit.resolveMissingDependenciesFromClassPath>
            </systemPropertyVariables>
            <!-- Many tests wait for elections and time-outs, so several classes at a time need little more time than one. -->
            <forkCount>${surefire.forks}</forkCount>
            <trimStackTrace>false</trimStackTrace>
            <redirectTestOutputToFile>false</redirectTestOutputToFile>
          </configuration>
        </plugin>
      </plugins>
    </pluginManagement>
    <plugins>
      <plugin>
        <artifactId>maven-enforcer-plugin</artifactId>
        <version>3.8.0</version>
        <executions>
          <execution>
            <id>versions</id>
            <goals><goal>enforce</goal></goals>
            <configuration>
              <rules>
                <requireJavaVersion><version>[25,)</version><message>RaftKV builds with JDK 25 or newer; set JAVA_HOME to one.</message></requireJavaVersion>
                <requireMavenVersion><version>[3.10,)</version><message>Use ./mvnw, which brings the Maven version the build is tested with.</message></requireMavenVersion>
                <banDuplicatePomDependencyVersions/>
              </rules>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>com.diffplug.spotless</groupId>
        <artifactId>spotless-maven-plugin</artifactId>
        <version>3.12.0</version>
        <configuration>
          <ratchetFrom>${format.since}</ratchetFrom>
          <java>
            <!-- Also removes unused imports. -->
            <palantirJavaFormat><version>2.103.0</version></palantirJavaFormat>
          </java>
        </configuration>
      </plugin>
      <plugin>
        <!-- Maven does not relocate a parent, so each old version of this POM is a copy. The copy lacks the profile relocation: a
             project that inherits the old version would be relocated to itself. -->
        <artifactId>maven-antrun-plugin</artifactId>
        <executions>
          <execution>
            <id>old-parent</id>
            <inherited>false</inherited>
            <phase>install</phase>
            <goals><goal>run</goal></goals>
            <configuration>
              <target xmlns:unless="ant:unless">
                <macrodef name="copy-parent">
                  <attribute name="old"/>
                  <sequential>
                    <condition property="released.@{old}">
                      <resourcecontains resource="${raftkv.oldParent}" substring="&lt;id>relocation&lt;"/>
                    </condition>
                    <sequential unless:set="released.@{old}">
                      <copy file="${project.basedir}/pom.xml" tofile="${raftkv.oldPom}" overwrite="true"/>
                      <replaceregexp file="${raftkv.oldPom}" encoding="UTF-8" match="(?&lt;=&lt;version>)[^&lt;]+" replace="@{old}"/>
                      <replaceregexp file="${raftkv.oldPom}" encoding="UTF-8" flags="s" replace=""
                          match="&lt;profile>((?!&lt;id>).)*+&lt;id>relocation&lt;.*?&lt;/profile>"/>
                    </sequential>
                  </sequential>
                </macrodef>
                <copy-parent old="0.1.0-SNAPSHOT"/>
                <copy-parent old="0.4.0"/>
              </target>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
