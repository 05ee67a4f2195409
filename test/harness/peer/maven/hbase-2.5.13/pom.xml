<?xml version="1.0" encoding="UTF-8"?>
<!-- HBase 2.5.13: master, region server and client. What it pulls in is pinned by its own poms. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>hquorum.test</groupId>
  <artifactId>hbase-2.5.13</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency><groupId>org.apache.hbase</groupId><artifactId>hbase-server</artifactId><version>2.5.13-hadoop3</version></dependency>
    <dependency><groupId>org.apache.hbase</groupId><artifactId>hbase-zookeeper</artifactId><version>2.5.13-hadoop3</version></dependency>
  </dependencies>
</project>
