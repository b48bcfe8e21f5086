# Three combined nodes without CLUSTER_ID, and topics that need all of them.
x-common: &common
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT
  KAFKA_LISTENERS: PLAINTEXT://:19092,CONTROLLER://:9093,HOST://:9092
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka-1:9093,2@kafka-2:9093,3@kafka-3:9093
  KAFKA_CREATE_TOPICS: orders:6:3
services:
  kafka-1:
    image: apache/kafka:4.0.0
    ports: ["127.0.0.1:29092:9092"]
    environment:
      <<: *common
      KAFKA_NODE_ID: 1
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka-1:19092,HOST://localhost:29092
  kafka-2:
    image: apache/kafka:4.0.0
    ports: ["127.0.0.1:29094:9092"]
    environment:
      <<: *common
      KAFKA_NODE_ID: 2
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka-2:19092,HOST://localhost:29094
  kafka-3:
    image: apache/kafka:4.0.0
    ports: ["127.0.0.1:29096:9092"]
    environment:
      <<: *common
      KAFKA_NODE_ID: 3
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka-3:19092,HOST://localhost:29096
x-test:
  host: localhost:29092
  network: kafka-2:19092
  brokers: 3
  topics: {orders: 6}
  warns: retrying
