# Bitnami's Kafka 4, which founds a quorum from KAFKA_INITIAL_CONTROLLERS.
x-common: &common
  KAFKA_CLUSTER_ID: abcdefghijklmnopqrstuv
  KAFKA_CFG_PROCESS_ROLES: controller,broker
  KAFKA_CFG_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_CFG_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: kafka-0:9093,kafka-1:9093
  KAFKA_INITIAL_CONTROLLERS: 0@kafka-0:9093:bcdefghijklmnopqrstuvw,1@kafka-1:9093:cdefghijklmnopqrstuvwx
  KAFKA_CFG_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093,HOST://:9094
  KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT
services:
  kafka-0:
    image: bitnami/kafka:4.0
    ports: ["127.0.0.1:29092:9094"]
    environment:
      <<: *common
      KAFKA_CFG_NODE_ID: 0
      KAFKA_CFG_ADVERTISED_LISTENERS: PLAINTEXT://kafka-0:9092,HOST://localhost:29092
  kafka-1:
    image: bitnami/kafka:4.0
    ports: ["127.0.0.1:29094:9094"]
    environment:
      <<: *common
      KAFKA_CFG_NODE_ID: 1
      KAFKA_CFG_ADVERTISED_LISTENERS: PLAINTEXT://kafka-1:9092,HOST://localhost:29094
x-test:
  host: localhost:29092
  network: kafka-1:9092
  brokers: 2
