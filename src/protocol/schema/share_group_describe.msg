# SPDX-License-Identifier: Apache-2.0
# State and members of share groups.
api 77 ShareGroupDescribe broker
versions 1
flexible 0

request
  group_ids                     [string]
  include_authorized_operations bool

response
  throttle_time_ms int32
  groups           [DescribedGroup]
    error_code            int16
    error_message         string?
    group_id              string
    group_state           string
    group_epoch           int32
    assignment_epoch      int32
    assignor_name         string
    members               [Member]
      member_id              string
      rack_id                string?
      member_epoch           int32
      client_id              string
      client_host            string
      subscribed_topic_names [string]
      assignment             Assignment
    authorized_operations int32 = -2147483648
    rebalance_causes      [string] tag 10000  # Ottla's own: why the last rebalances began, oldest first

struct TopicPartitions
  topic_id   uuid
  topic_name string
  partitions [int32]

struct Assignment
  topic_partitions [TopicPartitions]
