<?xml version="1.0" encoding="UTF-8"?>
<!-- A ZooKeeper whose old logs can mislead it after the way back. Every version is pinned. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>hquorum.test</groupId>
  <artifactId>zookeeper-3.5.10</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency><groupId>org.apache.zookeeper</groupId><artifactId>zookeeper</artifactId><version>3.5.10</version></dependency>
  </dependencies>
</project>
