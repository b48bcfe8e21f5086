# SPDX-License-Identifier: Apache-2.0
# Start offsets of share groups.
api 90 DescribeShareGroupOffsets broker
versions 0-1
flexible 0

request
  groups [DescribeShareGroupOffsetsRequestGroup]
    group_id string
    topics   [DescribeShareGroupOffsetsRequestTopic]?
      topic_name string
      partitions [int32]
  ottla_delivery bool tag 20000  # instead: the groups' share partitions that this broker leads

response
  throttle_time_ms int32
  groups           [DescribeShareGroupOffsetsResponseGroup]
    group_id      string
    topics        [DescribeShareGroupOffsetsResponseTopic]
      topic_name string
      topic_id   uuid
      partitions [DescribeShareGroupOffsetsResponsePartition]
        partition_index int32
        start_offset    int64
        leader_epoch    int32
        lag             int64 = -1 v1+
        error_code      int16
        error_message   string?
        ottla_in_flight    int64 = -1 tag 20000  # all only with ottla_delivery
        ottla_redeliveries int64 = -1 tag 20001
        ottla_waiting_retry int64 = -1 tag 20002
        ottla_waiting_delay int64 = -1 tag 20003
        ottla_waiting_key   int64 = -1 tag 20004
    error_code    int16
    error_message string?
