# SPDX-License-Identifier: Apache-2.0
# Deletes topics, from v6 on also by id.
api 20 DeleteTopics broker controller
versions 1-6
flexible 4

request
  topics      [DeleteTopicState] v6+
    name     string?
    topic_id uuid
  topic_names [string]           v1-5
  timeout_ms  int32
  ottla_purge [uuid]             v6+ tag 20000  # Ottla's own: these topics leave the trash for good

response
  throttle_time_ms int32
  responses        [DeletableTopicResult]
    name          string? null v6+
    topic_id      uuid    v6+
    error_code    int16
    error_message string? v5+
