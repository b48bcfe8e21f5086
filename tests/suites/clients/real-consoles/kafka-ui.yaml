# SPDX-License-Identifier: Apache-2.0
server: {address: 127.0.0.1, port: $port}
github.release.info.enabled: false
kafka:
  clusters:
    - {name: ottla, bootstrapServers: "$bootstrap"}
