<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.millrace</groupId>
    <artifactId>millrace</artifactId>
    <version>0.11.0</version>
    <relativePath>../..</relativePath>
  </parent>

  <artifactId>millrace-packages</artifactId>
  <name>Millrace: the archive, the .deb and the image</name>

  <properties>
    <!-- This module builds installable packages, not a library for other Maven builds. -->
    <maven.install.skip>true</maven.install.skip>
    <maven.deploy.skip>true</maven.deploy.skip>
    <!-- Debian requires an email address; one under .invalid cannot be real. A distributor sets its own with -D. -->
    <millrace.maintainer>Unspecified maintainer &lt;unspecified@maintainer.invalid&gt;</millrace.maintainer>
    <!-- The quick tier does not test the packages, so only the profiles below build them. -->
    <millrace.packages.phase>none</millrace.packages.phase>
    <millrace.packages>all</millrace.packages>
    <fabric8.version>8.0.0</fabric8.version>
  </properties>

  <dependencies>
    <dependency>
      <groupId>dev.millrace</groupId>
      <artifactId>millrace-tools</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.code.gson</groupId>
      <artifactId>gson</artifactId>
    </dependency>
    <dependency>
      <groupId>io.fabric8</groupId>
      <artifactId>kubernetes-client</artifactId>
      <version>${fabric8.version}</version>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <!-- It needs Netty 4.1, and the server has 4.2. -->
          <groupId>io.fabric8</groupId>
          <artifactId>kubernetes-httpclient-vertx</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <dependency>
      <groupId>io.fabric8</groupId>
      <artifactId>kubernetes-httpclient-jdk</artifactId>
      <version>${fabric8.version}</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>dnsjava</groupId>
      <artifactId>dnsjava</artifactId>
      <version>3.7.1</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <!-- Lists the libraries and their licences as input for BillOfMaterials. -->
        <groupId>org.cyclonedx</groupId>
        <artifactId>cyclonedx-maven-plugin</artifactId>
        <version>2.9.3</version>
        <executions>
          <execution>
            <phase>${millrace.packages.phase}</phase>
            <goals>
              <goal>makeBom</goal>
            </goals>
            <configuration>
              <outputFormat>json</outputFormat>
              <outputName>libraries</outputName>
              <includeLicenseText>true</includeLicenseText>
              <skipAttach>true</skipAttach>
              <skipNotDeployed>false</skipNotDeployed>
            </configuration>
          </execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>exec-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>packages</id>
            <phase>${millrace.packages.phase}</phase>
            <goals>
              <goal>exec</goal>
            </goals>
            <configuration>
              <executable>bash</executable>
              <arguments>
                <argument>build</argument>
                <argument>${project.version}</argument>
                <argument>${millrace.build.directory}</argument>
                <classpath/>
                <argument>${millrace.maintainer}</argument>
                <argument>${millrace.packages}</argument>
              </arguments>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <!-- mvn package -DskipTests -->
      <id>packages</id>
      <activation>
        <property>
          <name>skipTests</name>
        </property>
      </activation>
      <properties>
        <millrace.packages.phase>package</millrace.packages.phase>
      </properties>
    </profile>
    <profile>
      <id>slow</id>
      <properties>
        <millrace.packages.phase>package</millrace.packages.phase>
        <millrace.packages>archive</millrace.packages>
      </properties>
    </profile>
    <profile>
      <id>long</id>
      <properties>
        <millrace.packages.phase>package</millrace.packages.phase>
      </properties>
    </profile>
    <profile>
      <!-- mvn package -DskipTests -Pcluster: starts the tests' Kubernetes cluster for use by hand. -->
      <id>cluster</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.codehaus.mojo</groupId>
            <artifactId>exec-maven-plugin</artifactId>
            <executions>
              <execution>
                <id>cluster</id>
                <phase>package</phase>
                <goals>
                  <goal>exec</goal>
                </goals>
                <configuration>
                  <executable>${java.home}/bin/java</executable>
                  <classpathScope>test</classpathScope>
                  <arguments>
                    <argument>-Dmillrace.build.directory=${millrace.build.directory}</argument>
                    <argument>-Dmillrace.process=true</argument>
                    <argument>-classpath</argument>
                    <classpath/>
                    <argument>dev.millrace.packages.kubernetes.ManualCluster</argument>
                  </arguments>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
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
          <artifactId>millrace-engine</artifactId>
          <type>test-jar</type>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
