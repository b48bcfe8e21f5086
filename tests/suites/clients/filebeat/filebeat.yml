# SPDX-License-Identifier: Apache-2.0
# Follows a file of JSON lines and sends each number to the partition of its key.
filebeat.inputs:
  - type: filestream
    id: numbers
    paths: ["${INPUT}"]
    # By default a file is known by its first kilobyte, and is not read before it has one.
    file_identity.native: ~
    prospector.scanner.fingerprint.enabled: false
    backoff: {init: 100ms, max: 100ms}
    parsers:
      - ndjson: {target: ""}
queue.mem.flush.timeout: 100ms
output.kafka:
  hosts: ${BOOTSTRAP}
  topic: numbers
  key: "%{[key]}"
  codec.format.string: "%{[number]}"
  # The default, 1, loses what only a killed leader had.
  required_acks: -1
  # With the default, 3, Filebeat can drop events while no broker responds (docs/CLIENTS.md).
  metadata.retry.max: 1000
  backoff: {init: 100ms, max: 500ms}
logging.metrics.enabled: false
