# SASL over TLS with the users in a variable, and a job that adds a SCRAM user.
services:
  kafka:
    image: confluentinc/cp-kafka:7.9.0
    ports: ["127.0.0.1:9092:9092"]
    volumes: ["./secrets:/etc/kafka/secrets:ro"]
    environment:
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka:29093
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_LISTENERS: PLAINTEXT://kafka:29092,CONTROLLER://kafka:29093,HOST://0.0.0.0:9092
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:29092,HOST://localhost:9092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,HOST:SASL_SSL
      KAFKA_SSL_KEYSTORE_LOCATION: /etc/kafka/secrets/kafka.keystore.jks
      KAFKA_SSL_KEYSTORE_PASSWORD: changeit
      KAFKA_LISTENER_NAME_HOST_SASL_ENABLED_MECHANISMS: PLAIN,SCRAM-SHA-512
      KAFKA_LISTENER_NAME_HOST_PLAIN_SASL_JAAS_CONFIG: |
        org.apache.kafka.common.security.plain.PlainLoginModule required \
        user_alice="alice-secret";
      KAFKA_LISTENER_NAME_HOST_SCRAM___SHA___512_SASL_JAAS_CONFIG: >
        org.apache.kafka.common.security.scram.ScramLoginModule required;
  users:
    image: confluentinc/cp-kafka:7.9.0
    depends_on: [kafka]
    command: >
      kafka-configs --bootstrap-server kafka:29092 --alter --entity-type users --entity-name bob
      --add-config SCRAM-SHA-512=[password=bob-secret]
x-test:
  host: localhost:9092
  client:
    - &alice
      security.protocol: SASL_SSL
      ssl.ca.location: secrets/kafka.truststore.pem
      sasl.mechanism: PLAIN
      sasl.username: alice
      sasl.password: alice-secret
    - {<<: *alice, sasl.mechanism: SCRAM-SHA-512, sasl.username: bob, sasl.password: bob-secret}
  log: Completed updating config for user bob
  warns: is PLAINTEXT|backslashes
