# Three nodes with volumes, and a job that waits for all of them with cub.
x-common: &common
  CLUSTER_ID: q1Sh-9_ISia_zwGINzRvyQ
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka1:9093,2@kafka2:9093,3@kafka3:9093
  KAFKA_DEFAULT_REPLICATION_FACTOR: 3
  KAFKA_MIN_INSYNC_REPLICAS: 2
services:
  kafka1:
    image: confluentinc/cp-kafka:7.7.1
    ports: ["127.0.0.1:29092:9092"]
    volumes: ["kafka1:/var/lib/kafka/data"]
    environment:
      <<: *common
      KAFKA_NODE_ID: 1
      KAFKA_LISTENERS: PLAINTEXT://kafka1:19092,CONTROLLER://kafka1:9093,HOST://0.0.0.0:9092
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka1:19092,HOST://localhost:29092
  kafka2:
    image: confluentinc/cp-kafka:7.7.1
    ports: ["127.0.0.1:29094:9092"]
    volumes: ["kafka2:/var/lib/kafka/data"]
    environment:
      <<: *common
      KAFKA_NODE_ID: 2
      KAFKA_LISTENERS: PLAINTEXT://kafka2:19092,CONTROLLER://kafka2:9093,HOST://0.0.0.0:9092
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka2:19092,HOST://localhost:29094
  kafka3:
    image: confluentinc/cp-kafka:7.7.1
    ports: ["127.0.0.1:29096:9092"]
    volumes: ["kafka3:/var/lib/kafka/data"]
    environment:
      <<: *common
      KAFKA_NODE_ID: 3
      KAFKA_LISTENERS: PLAINTEXT://kafka3:19092,CONTROLLER://kafka3:9093,HOST://0.0.0.0:9092
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka3:19092,HOST://localhost:29096
  setup:
    image: confluentinc/cp-kafka:7.7.1
    depends_on: [kafka1, kafka2, kafka3]
    command: >
      bash -c 'cub kafka-ready -b kafka1:19092 3 40 &&
      kafka-topics --create --if-not-exists --bootstrap-server kafka1:19092 --topic events --partitions 4'
    environment: {KAFKA_BROKER_ID: ignored, KAFKA_ZOOKEEPER_CONNECT: ignored}
volumes:
  kafka1:
  kafka2:
  kafka3:
x-test:
  host: localhost:29092
  brokers: 3
  topics: {events: 4}
  keeps: true
