# A job that starts before the broker listens, and relies on kafka-topics to wait.
services:
  kafka:
    image: confluentinc/cp-kafka:6.1.1
    command: sh -c "sleep 2 && /etc/confluent/docker/run"
    ports: ["127.0.0.1:9092:9092"]
    environment:
      KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:29092,PLAINTEXT_HOST://localhost:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT
  init:
    image: confluentinc/cp-kafka:6.1.1
    entrypoint: ["/bin/sh", "-ec"]
    command:
      - |
        kafka-topics --bootstrap-server PLAINTEXT://kafka:29092 --list
        kafka-topics --bootstrap-server kafka:29092 --create --topic users --partitions 2 --config cleanup.policy=compact
        echo 'id:seeded' | kafka-console-producer --broker-list kafka:29092 --topic users \
          --property parse.key=true --property key.separator=: --producer-property client.id=seed
        kafka-console-consumer --bootstrap-server kafka:29092 --topic users --from-beginning --max-messages 1 \
          --property print.key=true
x-test: {host: "localhost:9092", topics: {users: 2}, log: "id\tseeded"}
