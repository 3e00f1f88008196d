<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.millrace</groupId>
    <artifactId>millrace</artifactId>
    <version>0.10.0</version>
    <relativePath>../..</relativePath>
  </parent>

  <artifactId>millrace-lint</artifactId>
  <packaging>pom</packaging>
  <name>Millrace: Checkstyle and the format of all modules</name>

  <properties>
    <maven.install.skip>true</maven.install.skip>
    <maven.deploy.skip>true</maven.deploy.skip>
    <spotless.check.skip>false</spotless.check.skip>
  </properties>

  <dependencies>
    <dependency>
      <!-- Only for the order: the checks then run while the server compiles, which leaves a core idle. -->
      <groupId>dev.millrace</groupId>
      <artifactId>millrace-dataset</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-checkstyle-plugin</artifactId>
        <executions>
          <execution>
            <phase>compile</phase>
            <goals>
              <goal>check</goal>
            </goals>
            <configuration>
              <sourceDirectories>
                <sourceDirectory>${maven.multiModuleProjectDirectory}</sourceDirectory>
              </sourceDirectories>
              <includes>*/src/*/java/**/*.java,*/*/src/*/java/**/*.java,*/src/**/*.properties,*/*/src/**/*.properties</includes>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <!-- The formatter needs Maven itself on JDK 25, so a second Maven runs it. -->
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>format</id>
            <phase>compile</phase>
            <goals>
              <goal>exec</goal>
            </goals>
            <configuration>
              <executable>bash</executable>
              <arguments>
                <argument>${maven.multiModuleProjectDirectory}/config/format</argument>
                <argument>check</argument>
                <argument>-T1</argument>
                <argument>-Dmaven.repo.local=${settings.localRepository}</argument>
              </arguments>
              <environmentVariables>
                <OUTER_MAVEN>${maven.home}/bin/mvn</OUTER_MAVEN>
                <OUTER_MODE>offline=${session.offline}</OUTER_MODE>
                <OUTER_SETTINGS>${session.request.userSettingsFile.path}</OUTER_SETTINGS>
              </environmentVariables>
              <skip>${spotless.check.skip}</skip>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
