# ZooKeeper mode, a bind mount, and a health check that names ZooKeeper.
version: "3"
services:
  zookeeper:
    image: bitnami/zookeeper:3.8
    environment: [ALLOW_ANONYMOUS_LOGIN=yes]
  kafka:
    image: bitnami/kafka:2.8.1
    depends_on: [zookeeper]
    ports: ["127.0.0.1:9093:9093"]
    volumes: ["./persistence:/bitnami/kafka"]
    environment:
      - KAFKA_BROKER_ID=1
      - KAFKA_ENABLE_KRAFT=no
      - ALLOW_PLAINTEXT_LISTENER=yes
      - KAFKA_CFG_ZOOKEEPER_CONNECT=zookeeper:2181
      - KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CLIENT:PLAINTEXT,EXTERNAL:PLAINTEXT
      - KAFKA_CFG_LISTENERS=CLIENT://:9092,EXTERNAL://:9093
      - KAFKA_CFG_ADVERTISED_LISTENERS=CLIENT://kafka:9092,EXTERNAL://localhost:9093
      - KAFKA_INTER_BROKER_LISTENER_NAME=CLIENT
    healthcheck:
      test: /opt/bitnami/kafka/bin/kafka-topics.sh --list --zookeeper zookeeper:2181
      interval: 1s
x-test: {host: "localhost:9093", network: "kafka:9092", keeps: true, log: running as a single node}
