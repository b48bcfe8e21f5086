# SPDX-License-Identifier: Apache-2.0
httpserver:
  default: {address: "127.0.0.1:$port"}
client-profile:
  ottla: {kafka-version: 2.8.0}
cluster:
  ottla: {class-name: kafka, client-profile: ottla, servers: $brokers, offset-refresh: 1}
consumer:
  ottla: {class-name: kafka, client-profile: ottla, servers: $brokers, cluster: ottla}
evaluator:
  default: {class-name: caching, expire-cache: 1}
