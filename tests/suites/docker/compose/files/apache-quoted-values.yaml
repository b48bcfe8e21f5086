# Quotes that Compose keeps, trailing commas, folded lines, a wildcard as the advertised host, and another host port.
services:
  kafka:
    image: apache/kafka:3.7.0
    ports: ["127.0.0.1:19092:9092"]
    env_file: quoted.env
    environment:
      - KAFKA_LISTENERS="PLAINTEXT://0.0.0.0:9092, CONTROLLER://0.0.0.0:9093,"
      - KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://0.0.0.0:9092,
      - >
        KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:PLAINTEXT,
        PLAINTEXT:PLAINTEXT,
      - KAFKA_CONTROLLER_QUORUM_VOTERS='1@localhost:9093'
      - KAFKA_AUTO_CREATE_TOPICS_ENABLE="true"
      - KAFKA_HEAP_OPTS="-Xmx512m -Xms512m"
x-test: {host: "localhost:19092", network: "kafka:9092"}
