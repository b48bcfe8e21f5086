#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# How cp-kafka before 7.4 is made to run without ZooKeeper.
sed -i '/KAFKA_ZOOKEEPER_CONNECT/d' /etc/confluent/docker/configure
sed -i 's/cub zk-ready/echo skipping zk-ready/' /etc/confluent/docker/ensure
echo "kafka-storage format --ignore-formatted -t $(kafka-storage random-uuid) -c /etc/kafka/kafka.properties" \
    >>/etc/confluent/docker/ensure
