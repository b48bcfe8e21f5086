# Mutual TLS from key stores and password files, with a hyphen in a listener's name.
services:
  kafka:
    image: apache/kafka:3.9.0
    ports: ["127.0.0.1:9093:9093"]
    volumes: ["./secrets:/etc/kafka/secrets"]
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_LISTENERS: SSL://:9093,CONTROLLER://:29093,SSL-INTERNAL://:19093
      KAFKA_ADVERTISED_LISTENERS: SSL-INTERNAL://kafka:19093,SSL://localhost:9093
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: SSL:SSL,CONTROLLER:PLAINTEXT,SSL-INTERNAL:SSL
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka:29093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_INTER_BROKER_LISTENER_NAME: SSL-INTERNAL
      KAFKA_SSL_KEYSTORE_FILENAME: kafka.keystore.jks
      KAFKA_SSL_KEYSTORE_CREDENTIALS: credentials
      KAFKA_SSL_KEY_CREDENTIALS: credentials
      KAFKA_SSL_TRUSTSTORE_FILENAME: kafka.truststore.jks
      KAFKA_SSL_TRUSTSTORE_CREDENTIALS: credentials
      KAFKA_SSL_CLIENT_AUTH: required
      KAFKA_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM: ""
x-test:
  host: localhost:9093
  client:
    security.protocol: SSL
    ssl.ca.location: secrets/kafka.truststore.pem
    ssl.certificate.location: secrets/kafka.keystore.pem
    ssl.key.location: secrets/kafka.keystore.key
  rejected: {security.protocol: SSL, ssl.ca.location: secrets/kafka.truststore.pem}
  warns: controller listener CONTROLLER is PLAINTEXT
