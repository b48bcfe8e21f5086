# Three controllers and two brokers, of which one is later than the job that creates a topic.
x-common: &common
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_INTER_BROKER_LISTENER_NAME: PLAINTEXT
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@controller-1:9093,2@controller-2:9093,3@controller-3:9093
services:
  controller-1:
    image: apache/kafka:latest
    environment:
      <<: *common
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: controller
      KAFKA_LISTENERS: CONTROLLER://:9093
  controller-2:
    image: apache/kafka:latest
    environment:
      <<: *common
      KAFKA_NODE_ID: 2
      KAFKA_PROCESS_ROLES: controller
      KAFKA_LISTENERS: CONTROLLER://:9093
  controller-3:
    image: apache/kafka:latest
    environment:
      <<: *common
      KAFKA_NODE_ID: 3
      KAFKA_PROCESS_ROLES: controller
      KAFKA_LISTENERS: CONTROLLER://:9093
  broker-1:
    image: apache/kafka:latest
    ports: ["127.0.0.1:29092:9092"]
    environment:
      <<: *common
      KAFKA_NODE_ID: 4
      KAFKA_PROCESS_ROLES: broker
      KAFKA_LISTENERS: PLAINTEXT://:19092,HOST://:9092
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://broker-1:19092,HOST://localhost:29092
  broker-2:
    image: apache/kafka:latest
    command: sh -c "sleep 4; exec /etc/kafka/docker/run"
    ports: ["127.0.0.1:29094:9092"]
    environment:
      <<: *common
      KAFKA_NODE_ID: 5
      KAFKA_PROCESS_ROLES: broker
      KAFKA_LISTENERS: PLAINTEXT://:19092,HOST://:9092
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://broker-2:19092,HOST://localhost:29094
  topics:
    image: apache/kafka:latest
    command: /opt/kafka/bin/kafka-topics.sh --bootstrap-server broker-1:19092 --create --topic t --replication-factor 2
x-test:
  topics: {t: 1}
  host: localhost:29092
  network: broker-1:19092
  brokers: 2
