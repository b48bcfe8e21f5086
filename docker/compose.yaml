# Three nodes of one cluster: it keeps working if any one of them fails.
#
#   docker compose -f docker/compose.yaml up -d         clients on this machine: localhost:9092,localhost:9093,localhost:9094
#   docker compose -f docker/compose.yaml exec ottla-1 ottla cluster health
#
# Containers of the same network connect to ottla-1:19092,ottla-2:19092,ottla-3:19092. One that needs the cluster waits
# for it with
#   depends_on:
#     ottla-1: {condition: service_healthy}
# and the same for ottla-2 and ottla-3. `down` keeps the data, `down -v` deletes it.
#
# The first start builds the image, and `up --build` builds it again. To use another image, export OTTLA_IMAGE.

x-node: &node
  image: ${OTTLA_IMAGE:-ottla:latest}
  pull_policy: never
  depends_on: [build]
  restart: unless-stopped
  # Time for a controlled shutdown: moving leaderships and closing the logs.
  stop_grace_period: 30s
  healthcheck:
    test: ["CMD", "ottla-ready"]
    interval: 2s
    timeout: 10s
    retries: 10
    start_period: 60s

x-settings: &settings
  CLUSTER_ID: 0tt1aCluster0f3N0desAA
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@ottla-1:9093,2@ottla-2:9093,3@ottla-3:9093
  KAFKA_LISTENERS: PLAINTEXT://:9092,INTERNAL://:19092,CONTROLLER://:9093
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT
  KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
  KAFKA_LOG_DIRS: /var/lib/kafka/data
  # Every record is on three nodes, and acknowledged when all in-sync replicas (at least two) have synced it.
  KAFKA_DEFAULT_REPLICATION_FACTOR: 3
  KAFKA_MIN_INSYNC_REPLICAS: 2
  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 3
  KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: 3
  KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: 2
  # Health and metrics (docs/monitoring) for the other containers.
  KAFKA_ADMIN_LISTENER: "0.0.0.0:9644"
  # The schema registry: http://localhost:8081 on this machine, and port 8081 of every node for containers.
  KAFKA_SCHEMA_REGISTRY_LISTENER: "0.0.0.0:8081"

services:
  ottla-1:
    <<: *node
    hostname: ottla-1
    environment:
      <<: *settings
      KAFKA_NODE_ID: 1
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://localhost:9092,INTERNAL://ottla-1:19092
    ports: ["127.0.0.1:9092:9092", "127.0.0.1:8081:8081"]
    volumes: ["data-1:/var/lib/kafka/data"]

  ottla-2:
    <<: *node
    hostname: ottla-2
    environment:
      <<: *settings
      KAFKA_NODE_ID: 2
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://localhost:9093,INTERNAL://ottla-2:19092
    ports: ["127.0.0.1:9093:9092"]
    volumes: ["data-2:/var/lib/kafka/data"]

  ottla-3:
    <<: *node
    hostname: ottla-3
    environment:
      <<: *settings
      KAFKA_NODE_ID: 3
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://localhost:9094,INTERNAL://ottla-3:19092
    ports: ["127.0.0.1:9094:9092"]
    volumes: ["data-3:/var/lib/kafka/data"]

  # These two services have no containers. They provide the image: the first pulls OTTLA_IMAGE, and the second builds
  # the image if it is still missing. No registry has ottla:latest, so the first defaults to the base of the build.
  pull:
    image: ${OTTLA_IMAGE:-debian:bookworm-slim}
    scale: 0
  build:
    image: ${OTTLA_IMAGE:-ottla:latest}
    pull_policy: never
    build:
      context: ..
      dockerfile: docker/Dockerfile
    depends_on: [pull]
    scale: 0

volumes:
  data-1:
  data-2:
  data-3:
