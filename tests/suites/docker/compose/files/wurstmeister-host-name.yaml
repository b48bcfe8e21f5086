# The settings of Kafka 0.10, and topics from a variable.
version: "2.4"
services:
  kafka:
    image: wurstmeister/kafka:2.13-2.8.1
    ports: ["127.0.0.1:9092:9092"]
    volumes: ["./kafka:/kafka"]
    environment:
      KAFKA_ADVERTISED_HOST_NAME: localhost
      KAFKA_ADVERTISED_PORT: 9092
      KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181
      KAFKA_CREATE_TOPICS: "clicks:3:1,users:2:1:compact"
    healthcheck:
      test: netstat -ltn | grep -q 9092 && $$KAFKA_HOME/bin/kafka-topics.sh --zookeeper zookeeper:2181 --list
      interval: 1s
x-test: {host: "localhost:9092", topics: {clicks: 3, users: 2}, keeps: true}
