# The defaults of Bitnami's Kafka 3.4, its user, and a command that calls its scripts.
services:
  kafka:
    image: bitnami/kafka:3.4
    user: "1001"
    ports: ["127.0.0.1:9094:9094"]
    volumes: ["data:/bitnami/kafka"]
    entrypoint: /opt/bitnami/scripts/kafka/entrypoint.sh
    command:
      - bash
      - -c
      - |
        /opt/bitnami/scripts/kafka/setup.sh
        kafka-topics.sh --create --if-not-exists --topic jobs --partitions 2 --bootstrap-server localhost:9092 &
        exec /opt/bitnami/scripts/kafka/run.sh
    environment:
      ALLOW_PLAINTEXT_LISTENER: "yes"
      KAFKA_NODE_ID_COMMAND: echo kafka-3 | cut -d- -f2
      KAFKA_CFG_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093,EXTERNAL://:9094
      KAFKA_CFG_ADVERTISED_LISTENERS: PLAINTEXT://kafka:9092,EXTERNAL://localhost:9094
      KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:PLAINTEXT,EXTERNAL:PLAINTEXT,PLAINTEXT:PLAINTEXT
volumes:
  data:
x-test: {host: "localhost:9094", network: "kafka:9092", topics: {jobs: 2}, keeps: true, log: node 3 is ready}
