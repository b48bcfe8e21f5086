# A host name from a command, and one topic per line.
services:
  kafka:
    image: wurstmeister/kafka
    command: [start-kafka.sh]
    ports: ["127.0.0.1:9094:9094"]
    environment:
      HOSTNAME_COMMAND: "echo 'host: localhost' | awk '{print $$2}'"
      BROKER_ID_COMMAND: echo 12
      KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181/kafka
      KAFKA_LISTENERS: INSIDE://:9092,OUTSIDE://:9094
      KAFKA_ADVERTISED_LISTENERS: INSIDE://:9092,OUTSIDE://_{HOSTNAME_COMMAND}:9094
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: INSIDE
      KAFKA_CREATE_TOPICS_SEPARATOR: "$$'\\n'"
      KAFKA_CREATE_TOPICS: |
        audit:1:1:compact,delete
        events:4:1
x-test: {host: "localhost:9094", network: "kafka:9092", topics: {audit: 1, events: 4}, log: node 12 is ready}
