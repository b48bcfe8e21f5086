# A mounted script edits the image's scripts before it runs them, as the image's own user.
services:
  kafka:
    image: confluentinc/cp-kafka:7.2.1
    user: appuser
    ports: ["127.0.0.1:9092:9092"]
    volumes: ["./update_run.sh:/tmp/update_run.sh", "data:/var/lib/kafka/data"]
    command: "bash -c '/tmp/update_run.sh && /etc/confluent/docker/run'"
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka:29093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LISTENERS: PLAINTEXT://kafka:29092,CONTROLLER://kafka:29093,HOST://0.0.0.0:9092
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:29092,HOST://localhost:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT
volumes:
  data:
x-test: {host: "localhost:9092", network: "kafka:29092", keeps: true}
