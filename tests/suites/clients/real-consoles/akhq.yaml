# SPDX-License-Identifier: Apache-2.0
micronaut:
  server: {host: 127.0.0.1, port: $port}
endpoints:
  all: {port: $port}
akhq:
  connections:
    ottla:
      properties: {bootstrap.servers: "$bootstrap"}
