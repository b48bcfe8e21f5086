# Ottla in a container, with the settings, paths and tools of the image apache/kafka.
#
#   docker build -t ottla -f docker/Dockerfile .        from the root of the source
#   docker run -p 9092:9092 ottla                       one node; docker/compose.yaml runs three
#
# If docker/ottla exists, that binary is used (it must be built on the same Debian release). Otherwise the source is
# compiled, which takes some minutes.

FROM debian:bookworm-slim AS program
WORKDIR /source
COPY . .
RUN set -e; \
    if [ ! -x docker/ottla ]; then \
        ./dev build release ottla; \
        strip -o docker/ottla build/release/ottla; \
    fi; \
    install -D docker/ottla /image/usr/local/bin/ottla; \
    install -D docker/run /image/etc/kafka/docker/run; \
    install -m 644 docker/single-node.properties /image/etc/kafka/docker/server.properties; \
    install docker/ready /image/usr/local/bin/ottla-ready; \
    install -D -m 644 LICENSE /image/usr/share/doc/ottla/LICENSE; \
    mkdir -p /image/opt/kafka/bin /image/etc/confluent/docker; \
    ln -s /etc/kafka/docker/run /image/etc/confluent/docker/run; \
    for tool in acls broker-api-versions cluster configs consumer-groups delegation-tokens topics; do \
        ln -s /usr/local/bin/ottla /image/opt/kafka/bin/kafka-$tool.sh; \
    done

FROM debian:bookworm-slim
RUN apt-get update -qq \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends ca-certificates \
        libfmt9 liblz4-1 libre2-9 libsnappy1v5 libspdlog1.10 libssl3 libxxhash0 libyaml-cpp0.7 libzstd1 \
        libgssapi-krb5-2 libsasl2-2 libsasl2-modules-gssapi-mit libcurl4 libpcre2-8-0 libunistring2 \
    && rm -rf /var/lib/apt/lists/* /var/cache/apt/* /var/log/* \
    && useradd --uid 1000 --create-home appuser \
    && mkdir -p /etc/kafka/secrets /mnt/shared/config /var/lib/kafka/data /tmp/kafka-logs /tmp/kraft-combined-logs \
    && chown appuser:appuser /etc/kafka/secrets /mnt/shared/config /var/lib/kafka/data /tmp/kafka-logs \
        /tmp/kraft-combined-logs
COPY --from=program /image /
USER appuser
WORKDIR /home/appuser
ENV PATH=/opt/kafka/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
VOLUME /etc/kafka/secrets /var/lib/kafka/data /mnt/shared/config
EXPOSE 9092
# A short interval, because dependent containers wait for this check; it costs a millisecond.
HEALTHCHECK --interval=1s --timeout=5s --start-period=60s --retries=10 CMD ["ottla-ready"]
CMD ["/etc/kafka/docker/run"]
