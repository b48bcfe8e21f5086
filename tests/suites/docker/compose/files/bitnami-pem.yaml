# PEM files in the configuration folder of the volume. Client certificates are required by default.
services:
  kafka:
    image: bitnami/kafka:3.3
    ports: ["127.0.0.1:9092:9092"]
    volumes: ["data:/bitnami/kafka", "./secrets:/bitnami/kafka/config/certs:ro"]
    environment:
      KAFKA_CFG_ZOOKEEPER_CONNECT: zookeeper:2181
      KAFKA_CFG_LISTENERS: SSL://:9092
      KAFKA_CFG_ADVERTISED_LISTENERS: SSL://localhost:9092
      KAFKA_CFG_SECURITY_INTER_BROKER_PROTOCOL: SSL
      KAFKA_TLS_TYPE: PEM
volumes:
  data:
x-test:
  host: localhost:9092
  client:
    security.protocol: SSL
    ssl.ca.location: secrets/kafka.truststore.pem
    ssl.certificate.location: secrets/kafka.keystore.pem
    ssl.key.location: secrets/kafka.keystore.key
  rejected: {security.protocol: SSL, ssl.ca.location: secrets/kafka.truststore.pem}
  keeps: true
