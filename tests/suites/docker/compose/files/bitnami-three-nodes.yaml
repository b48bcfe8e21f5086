# Three nodes that authenticate to each other, and advertise no host to each other.
x-common: &common
  KAFKA_KRAFT_CLUSTER_ID: abcdefghijklmnopqrstuv
  KAFKA_CFG_PROCESS_ROLES: controller,broker
  KAFKA_CFG_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_CFG_CONTROLLER_QUORUM_VOTERS: 0@kafka-0:9093,1@kafka-1:9093,2@kafka-2:9093
  KAFKA_CFG_LISTENERS: INTERNAL://:9092,CONTROLLER://:9093,EXTERNAL://:9094
  KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: INTERNAL:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT,EXTERNAL:SASL_PLAINTEXT
  KAFKA_CFG_INTER_BROKER_LISTENER_NAME: INTERNAL
  KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL: SCRAM-SHA-512
  KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL: PLAIN
  KAFKA_CFG_DEFAULT_REPLICATION_FACTOR: 3
  KAFKA_CFG_MIN_INSYNC_REPLICAS: 3
  KAFKA_INTER_BROKER_USER: broker
  KAFKA_INTER_BROKER_PASSWORD: broker-secret
  KAFKA_CONTROLLER_USER: controller
  KAFKA_CONTROLLER_PASSWORD: controller-secret
  KAFKA_CLIENT_USERS: alice
  KAFKA_CLIENT_PASSWORDS: alice-secret
services:
  kafka-0:
    image: bitnami/kafka:3.7
    ports: ["127.0.0.1:29092:9094"]
    volumes: ["kafka-0:/bitnami/kafka"]
    environment:
      <<: *common
      KAFKA_CFG_NODE_ID: 0
      KAFKA_CFG_ADVERTISED_LISTENERS: INTERNAL://:9092,EXTERNAL://localhost:29092
  kafka-1:
    image: bitnami/kafka:3.7
    ports: ["127.0.0.1:29094:9094"]
    volumes: ["kafka-1:/bitnami/kafka"]
    environment:
      <<: *common
      KAFKA_CFG_NODE_ID: 1
      KAFKA_CFG_ADVERTISED_LISTENERS: INTERNAL://:9092,EXTERNAL://localhost:29094
  kafka-2:
    image: bitnami/kafka:3.7
    ports: ["127.0.0.1:29096:9094"]
    volumes: ["kafka-2:/bitnami/kafka"]
    environment:
      <<: *common
      KAFKA_CFG_NODE_ID: 2
      KAFKA_CFG_ADVERTISED_LISTENERS: INTERNAL://:9092,EXTERNAL://localhost:29096
volumes:
  kafka-0:
  kafka-1:
  kafka-2:
x-test:
  host: localhost:29092
  client: {security.protocol: SASL_PLAINTEXT, sasl.mechanism: PLAIN, sasl.username: alice, sasl.password: alice-secret}
  brokers: 3
  keeps: true
