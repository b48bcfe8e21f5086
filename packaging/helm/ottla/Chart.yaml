apiVersion: v2
name: ottla
description: A Kafka-compatible broker in one native binary
type: application
# Both are the version in CMakeLists.txt; tests/suites/helm checks that.
version: 0.6.0
appVersion: "0.6.0"
keywords: [kafka, broker, streaming]
annotations:
  licenses: Apache-2.0
