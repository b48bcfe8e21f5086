# Ottla in a container, in place of apache/kafka, confluentinc/cp-kafka or bitnami/kafka (docs/DOCKER.md).
#
#   docker build -t ottla -f docker/Dockerfile .        from the root of the source
#   docker run -p 9092:9092 ottla                       one node; docker/compose.yaml runs three
#
# With `--target nonroot`, the image never runs as root.
# If docker/ottla exists, that binary is used (it must be built on the same Debian release). Otherwise the source is
# compiled, which takes some minutes.

FROM debian:bookworm-slim AS pruned
RUN apt-get update -qq \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends busybox ca-certificates curl \
        netcat-openbsd libfmt9 liblz4-1 libre2-9 libsnappy1v5 libspdlog1.10 libssl3 libxxhash0 libyaml-cpp0.7 libzstd1 \
        libgssapi-krb5-2 libsasl2-2 libsasl2-modules-gssapi-mit libcurl4 libexpat1 libpcre2-8-0 libprotobuf32 libunistring2 \
        libisal2
COPY docker/prune /prune
RUN /prune && rm /prune

FROM debian:bookworm-slim AS program
WORKDIR /source
COPY . .
RUN set -e; \
    if [ ! -x docker/ottla ]; then \
        ./dev build release ottla; \
        strip -o docker/ottla build/release/ottla; \
    fi; \
    mkdir /built; \
    cp -a docker LICENSE /built

FROM pruned AS installed
COPY --from=program /built /built
RUN /built/docker/install /built && rm -r /built

# One layer, because a file that a later layer removes would still take its space.
FROM scratch AS common
COPY --from=installed / /
WORKDIR /home/appuser
ENV PATH=/opt/kafka/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
    KAFKA_HOME=/opt/kafka \
    OTTLA_CONTAINER=true
VOLUME /etc/kafka/secrets /var/lib/kafka/data /mnt/shared/config
EXPOSE 9092
# A short interval, because dependent containers wait for this check; it costs a millisecond.
HEALTHCHECK --interval=1s --timeout=5s --start-period=60s --retries=10 CMD ["ottla-ready", "--or-no-node"]
CMD ["/etc/kafka/docker/run"]

# appuser by its number, because Kubernetes cannot check a name against runAsNonRoot.
FROM common AS nonroot
USER 1000:1000

# The default starts as root to take over a volume that root owns, and then runs as appuser.
FROM common
