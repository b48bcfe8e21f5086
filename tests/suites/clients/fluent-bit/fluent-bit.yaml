# SPDX-License-Identifier: Apache-2.0
# Follows a file of JSON lines and sends each number to the partition of its key.
service:
  flush: 0.2
  grace: 1
parsers:
  - name: line
    format: json
pipeline:
  inputs:
    - name: tail
      path: ${INPUT}
      read_from_head: true
      parser: line
  outputs:
    - name: kafka
      match: "*"
      brokers: ${BOOTSTRAP}
      topics: numbers
      format: raw
      raw_log_key: number
      message_key_field: key
      rdkafka.partitioner: fnv1a
      # Without this, a batch whose answer was lost is stored again.
      rdkafka.enable.idempotence: true
      rdkafka.reconnect.backoff.max.ms: 500
