<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.millrace</groupId>
    <artifactId>millrace</artifactId>
    <version>0.11.0</version>
  </parent>

  <artifactId>millrace-engine-modules</artifactId>
  <packaging>pom</packaging>
  <name>Millrace: server modules</name>

  <modules>
    <module>offheap</module>
    <module>dataset</module>
    <module>lua</module>
    <module>process</module>
    <module>network</module>
    <module>commands</module>
    <module>executor</module>
    <module>replication</module>
    <module>server</module>
    <module>bloom</module>
    <module>json</module>
    <module>timeseries</module>
    <module>sentinel</module>
    <module>cluster</module>
    <module>web</module>
    <module>changes</module>
    <module>consensus</module>
    <module>embedded</module>
  </modules>
</project>
