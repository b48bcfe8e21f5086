# One KRaft node with a named volume and no KAFKA_LOG_DIRS.
services:
  kafka:
    image: confluentinc/cp-kafka:7.8.0
    hostname: kafka
    ports: ["127.0.0.1:9092:9092"]
    volumes: ["data:/var/lib/kafka/data"]
    environment:
      CLUSTER_ID: MkU3OEVBNTcwNTJENDM2Qk
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka:29093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LISTENERS: PLAINTEXT://kafka:29092,CONTROLLER://kafka:29093,HOST://0.0.0.0:9092
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:29092,HOST://localhost:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT
    healthcheck:
      test: kafka-cluster cluster-id --bootstrap-server kafka:29092 | grep MkU3OEVBNTcwNTJENDM2Qk
      interval: 1s
volumes:
  data:
x-test: {host: "localhost:9092", network: "kafka:29092", keeps: true}
