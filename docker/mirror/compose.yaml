# Two clusters of one node each. `west` mirrors every topic and group of `east` (docs/MIRRORING.md).
#
#   export COMPOSE_FILE=docker/mirror/compose.yaml
#   docker compose up -d
#   docker compose exec east ottla topic create orders
#   echo hello | docker compose exec -T east ottla produce orders
#   docker compose exec west ottla mirror create east --source east:19092
#   docker compose exec west ottla mirror describe east
#   docker compose kill east
#   docker compose exec west ottla mirror failover east --all-topics --execute
#
# Clients on this machine reach east at localhost:9092, and west at localhost:9094.

x-node: &node
  image: ${OTTLA_IMAGE:-ottla:latest}
  pull_policy: never
  depends_on: [build]
  healthcheck:
    test: ["CMD", "ottla-ready"]
    interval: 2s
    start_period: 60s

x-settings: &settings
  KAFKA_NODE_ID: 1
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
  KAFKA_LISTENERS: PLAINTEXT://:9092,INTERNAL://:19092,CONTROLLER://:9093
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT
  KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
  KAFKA_LOG_DIRS: /var/lib/kafka/data
  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
  KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: 1
  KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: 1

services:
  east:
    <<: *node
    ports: ["127.0.0.1:9092:9092"]
    volumes: ["east:/var/lib/kafka/data"]
    environment:
      <<: *settings
      CLUSTER_ID: 0tt1aC1usterInTheEastA
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://localhost:9092,INTERNAL://east:19092
  west:
    <<: *node
    ports: ["127.0.0.1:9094:9094"]
    volumes: ["west:/var/lib/kafka/data"]
    environment:
      <<: *settings
      CLUSTER_ID: 0tt1aC1usterInTheWestA
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://localhost:9094,INTERNAL://west:9092
      KAFKA_LISTENERS: PLAINTEXT://:9094,INTERNAL://:9092,CONTROLLER://:9093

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
  east:
  west:
