# Health checks with nc, JMX variables, and a bind mount that Docker creates for root.
services:
  zookeeper:
    image: confluentinc/cp-zookeeper:7.3.2
    environment: {ZOOKEEPER_CLIENT_PORT: 32181}
    healthcheck:
      test: echo ruok | nc -w 2 localhost 32181 | grep imok && cub zk-ready localhost:32181 5
      interval: 1s
  broker:
    image: confluentinc/cp-kafka:7.3.2
    depends_on:
      zookeeper: {condition: service_healthy}
    ports: ["127.0.0.1:9092:9092"]
    volumes: ["./kafka-data:/var/lib/kafka/data"]
    environment:
      KAFKA_BROKER_ID: 101
      KAFKA_ZOOKEEPER_CONNECT: "zookeeper:32181"
      KAFKA_ADVERTISED_LISTENERS: INTERNAL://broker:29092,EXTERNAL://${DOCKER_HOST_IP:-127.0.0.1}:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INTERNAL:PLAINTEXT,EXTERNAL:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
      KAFKA_AUTHORIZER_CLASS_NAME: kafka.security.authorizer.AclAuthorizer
      KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND: "true"
      KAFKA_LOG4J_LOGGERS: kafka.controller=INFO,state.change.logger=INFO
      KAFKA_JMX_PORT: 9101
      KAFKA_JMX_HOSTNAME: localhost
      KAFKA_CONFLUENT_SUPPORT_METRICS_ENABLE: "false"
    healthcheck:
      test: ["CMD", "nc", "-vz", "localhost", "9092"]
      interval: 1s
x-test: {host: "localhost:9092", network: "broker:29092", keeps: true, log: JMX is not supported, warns: confluent}
