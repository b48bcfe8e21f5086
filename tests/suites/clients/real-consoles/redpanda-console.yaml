# SPDX-License-Identifier: Apache-2.0
serveFrontend: false
analytics: {enabled: false}
server: {listenAddress: 127.0.0.1, listenPort: $port}
kafka: {brokers: $brokers}
