# Tiered storage for the three nodes of ../compose.yaml, in a volume that they share.
#
#   export COMPOSE_FILE=docker/compose.yaml:docker/tiered/compose.yaml
#   docker compose up -d
#   docker compose exec ottla-1 ottla topic create orders --config remote.storage.enable=true --config local.retention.ms=60000
#
# For S3, first export OTTLA_STORE=s3://BUCKET/PREFIX and the AWS variables below.
#
# After the loss of all three data volumes, before the nodes start again (docs/RESTORE.md):
#
#   for n in 1 2 3; do docker compose run --rm ottla-$n ottla restore; done

x-tiered: &tiered
  environment:
    KAFKA_OTTLA_REMOTE_STORAGE: ${OTTLA_STORE:-/var/lib/kafka/remote}
    AWS_ACCESS_KEY_ID:
    AWS_SECRET_ACCESS_KEY:
    AWS_SESSION_TOKEN:
    AWS_REGION:
    AWS_ENDPOINT_URL:
  volumes: ["remote:/var/lib/kafka/remote"]

services:
  ottla-1: *tiered
  ottla-2: *tiered
  ottla-3: *tiered

volumes:
  remote:
