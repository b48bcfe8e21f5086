# SASL/PLAIN from a JAAS file, in ZooKeeper mode.
services:
  kafka:
    image: confluentinc/cp-kafka:7.5.0
    ports: ["127.0.0.1:9092:9092"]
    volumes: ["./kafka_jaas.conf:/etc/kafka/kafka_server_jaas.conf"]
    environment:
      KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181
      KAFKA_ZOOKEEPER_SET_ACL: "false"
      ZOOKEEPER_SASL_ENABLED: "false"
      KAFKA_ADVERTISED_LISTENERS: SASL_PLAINTEXT://localhost:9092
      KAFKA_SECURITY_INTER_BROKER_PROTOCOL: SASL_PLAINTEXT
      KAFKA_SASL_ENABLED_MECHANISMS: PLAIN
      KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL: PLAIN
      KAFKA_OPTS: -Djava.security.auth.login.config=/etc/kafka/kafka_server_jaas.conf
x-test:
  host: localhost:9092
  client: {security.protocol: SASL_PLAINTEXT, sasl.mechanism: PLAIN, sasl.username: alice, sasl.password: alice-secret}
  rejected: {security.protocol: SASL_PLAINTEXT, sasl.mechanism: PLAIN, sasl.username: alice, sasl.password: wrong}
