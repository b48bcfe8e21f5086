# A command that runs the three steps itself and appends a setting, with a volume at a path of its own.
services:
  kafka:
    image: confluentinc/cp-kafka:7.6.0
    user: root
    ports: ["127.0.0.1:9092:9092"]
    volumes: ["data:/srv/kafka"]
    entrypoint: ["bash", "-c"]
    command:
      - |
        . /etc/confluent/docker/bash-config
        /etc/confluent/docker/configure
        echo num.partitions=5 >> /etc/kafka/kafka.properties
        /etc/confluent/docker/ensure
        /etc/confluent/docker/launch &
        cub kafka-ready 1 30 -b kafka:29092
        kafka-topics --bootstrap-server kafka:29092 --create --if-not-exists --topic defaults
        wait
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka:29093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LISTENERS: PLAINTEXT://kafka:29092,CONTROLLER://kafka:29093,HOST://0.0.0.0:9092
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:29092,HOST://localhost:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT
      KAFKA_LOG_DIRS: /srv/kafka
      KAFKA_NUM_PARTITIONS: 2
    healthcheck:
      test: kafka-metadata-quorum --bootstrap-server kafka:29092 describe --status
      interval: 1s
volumes:
  data:
x-test: {host: "localhost:9092", topics: {defaults: 5}, keeps: true}
