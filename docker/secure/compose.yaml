# One node that requires TLS and a SCRAM login, and enforces ACLs.
#
#   docker/secure/make-secrets
#   docker compose -f docker/secure/compose.yaml up -d
#   ottla topic list --command-config docker/secure/secrets/client.properties
#
# Clients on this machine connect to localhost:9092, and containers of the same network to ottla:19092.
# docs/SECURITY.md describes how to add users and ACLs, and how to secure a cluster.

services:
  ottla:
    image: ${OTTLA_IMAGE:-ottla:latest}
    pull_policy: never
    depends_on: [build]
    restart: unless-stopped
    stop_grace_period: 30s
    environment:
      KAFKA_LISTENERS: HOST://:9092,NETWORK://:19092
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9092,NETWORK://ottla:19092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: HOST:SASL_SSL,NETWORK:SASL_SSL
      KAFKA_SSL_KEYSTORE_LOCATION: /etc/kafka/secrets/broker.pem
      KAFKA_SASL_ENABLED_MECHANISMS: SCRAM-SHA-512
      KAFKA_OTTLA_FIRST_USERS_FILE: /etc/kafka/secrets/first-users
      KAFKA_AUTHORIZER_CLASS_NAME: org.apache.kafka.metadata.authorizer.StandardAuthorizer
      KAFKA_SUPER_USERS: User:admin
      KAFKA_SCHEMA_REGISTRY_LISTENER: https://0.0.0.0:8081
    ports: ["127.0.0.1:9092:9092", "127.0.0.1:8081:8081"]
    volumes:
      - data:/var/lib/kafka/data
      - ./secrets/broker.pem:/etc/kafka/secrets/broker.pem:ro
      - ./secrets/first-users:/etc/kafka/secrets/first-users:ro

  # These two services have no containers. They provide the image: the first pulls OTTLA_IMAGE, and the second builds
  # the image if it is still missing. No registry has ottla:latest, so the first defaults to the base of the build.
  pull:
    image: ${OTTLA_IMAGE:-debian:bookworm-slim}
    scale: 0
  build:
    image: ${OTTLA_IMAGE:-ottla:latest}
    pull_policy: never
    build:
      context: ../..
      dockerfile: docker/Dockerfile
    depends_on: [pull]
    scale: 0

volumes:
  data:
