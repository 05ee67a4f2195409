<?xml version="1.0" encoding="UTF-8"?>
<!-- HBCK2, HBase's repair tool. It runs with the jars of the cluster. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>hquorum.test</groupId>
  <artifactId>hbck2</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency>
      <groupId>org.apache.hbase.operator.tools</groupId><artifactId>hbase-hbck2</artifactId><version>1.2.0</version>
    </dependency>
  </dependencies>
</project>
