# SPDX-License-Identifier: Apache-2.0
exporter: {host: 127.0.0.1, port: $port}
kafka: {brokers: $brokers}
