<?xml version="1.0" encoding="UTF-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<!-- The Java clients of the suite in this folder: the newest released kafka-clients, and kafka-tools (from the
     parent) for VerifiableProducer and for the table of topic settings that ours is compared with. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>ottla</groupId>
    <artifactId>apache-kafka</artifactId>
    <version>1</version>
    <relativePath>../../../support/kafka/pom.xml</relativePath>
  </parent>
  <artifactId>java-clients</artifactId>
  <packaging>jar</packaging>
  <properties>
    <buildDirectory>${project.basedir}/../../../../build/java-clients</buildDirectory>
    <maven.compiler.source>17</maven.compiler.source>
    <maven.compiler.target>17</maven.compiler.target>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
  </properties>
  <dependencies>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-clients</artifactId>
      <version>${kafka.version}</version>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-server</artifactId>
      <version>${kafka.version}</version>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-storage</artifactId>
      <version>${kafka.version}</version>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-databind</artifactId>
      <version>2.21.2</version>
    </dependency>
  </dependencies>
  <build>
    <directory>${buildDirectory}</directory>
  </build>
</project>
