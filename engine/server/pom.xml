<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.millrace</groupId>
    <artifactId>millrace-engine-modules</artifactId>
    <version>0.11.0</version>
  </parent>

  <artifactId>millrace-engine</artifactId>
  <name>Millrace: the server</name>

  <properties>
    <!-- This module builds alone: earlier modules are done and later ones wait for it. With three test JVMs, its tests spend 25 % of the time waiting for disk I/O and each other. -->
    <millrace.test.forks>4</millrace.test.forks>
    <millrace.quick.forks>2</millrace.quick.forks>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.millrace</groupId>
      <artifactId>millrace-replication</artifactId>
    </dependency>
    <dependency>
      <!-- Logging backend of the standalone server; an application that embeds the engine provides its own. -->
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>dev.millrace</groupId>
      <artifactId>millrace-process</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>redis.clients</groupId>
      <artifactId>jedis</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.lettuce</groupId>
      <artifactId>lettuce-core</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.redisson</groupId>
      <artifactId>redisson</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-pkitesting</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.openjdk.jcstress</groupId>
      <artifactId>jcstress-core</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- Packages the test servers and clients for the tests of sibling modules. -->
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-jar-plugin</artifactId>
        <executions>
          <execution>
            <goals>
              <goal>test-jar</goal>
            </goals>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- Test jars are not built when maven.test.skip is set. -->
      <id>with-tests</id>
      <activation>
        <property>
          <name>!maven.test.skip</name>
        </property>
      </activation>
      <dependencies>
        <dependency>
          <groupId>dev.millrace</groupId>
          <artifactId>millrace-dataset</artifactId>
          <type>test-jar</type>
        </dependency>
        <dependency>
          <groupId>dev.millrace</groupId>
          <artifactId>millrace-network</artifactId>
          <type>test-jar</type>
        </dependency>
        <dependency>
          <groupId>dev.millrace</groupId>
          <artifactId>millrace-replication</artifactId>
          <type>test-jar</type>
        </dependency>
        <dependency>
          <groupId>dev.millrace</groupId>
          <artifactId>millrace-executor</artifactId>
          <type>test-jar</type>
        </dependency>
      </dependencies>
    </profile>
    <profile>
      <!-- PIT on the classes of lower modules that keep state between calls, against the tests of whole servers: see TESTING.md. -->
      <id>kept-state</id>
      <properties>
        <targetClasses>*.Rewrites,*.ReplicaLinks,*.Feeder,*.AbsentReplicas,*.InheritedReplicas,*.ReplicaClaims,*.ReplicaSender,*.ReplicaRole,*.StreamOwnership,*.ReplyGate,*.aof.transfer.*Transfer,*.TransferScheduler,*.WaitingTransfers,*.TurnQueue</targetClasses>
        <targetTests>*.engine.integration.*Test,*.engine.persistence.*Test,*.engine.pipeline.*Test,*.engine.following.*Test,*.engine.replication.*Test,*.engine.server.*Test,*.engine.startup.RestartTest,*.aof.transfer.*Test,*.PsyncAofTest,*.TransferEndsTest,*.ServerSimulationTest$DefaultSeeds</targetTests>
        <millrace.mutantsPerClass>10</millrace.mutantsPerClass>
        <millrace.mutants.excludedTags>long,server&amp;!simulated</millrace.mutants.excludedTags>
        <millrace.defaultSeeds>10</millrace.defaultSeeds>
      </properties>
      <!-- PIT mutates only direct dependencies. -->
      <dependencies>
        <dependency>
          <groupId>dev.millrace</groupId>
          <artifactId>millrace-aof-replication</artifactId>
        </dependency>
        <dependency>
          <groupId>dev.millrace</groupId>
          <artifactId>millrace-executor</artifactId>
        </dependency>
      </dependencies>
      <build>
        <plugins>
          <plugin>
            <groupId>org.pitest</groupId>
            <artifactId>pitest-maven</artifactId>
            <configuration>
              <crossModule>true</crossModule>
              <!-- Removed calls and removed assignments. -->
              <mutators>VOID_METHOD_CALLS,EXPERIMENTAL_MEMBER_VARIABLE</mutators>
              <excludedMethods>&lt;init&gt;</excludedMethods>
              <additionalClasspathElements>
                <element>${maven.multiModuleProjectDirectory}/aof-replication/target/test-classes</element>
                <element>${maven.multiModuleProjectDirectory}/engine/executor/target/test-classes</element>
                <element>${maven.multiModuleProjectDirectory}/engine/replication/target/test-classes</element>
              </additionalClasspathElements>
              <!-- -DskipTests is meant for Surefire. -->
              <skipTests>false</skipTests>
            </configuration>
            <executions>
              <execution>
                <phase>test</phase>
                <goals>
                  <goal>mutationCoverage</goal>
                </goals>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
