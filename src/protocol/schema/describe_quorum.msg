# SPDX-License-Identifier: Apache-2.0
# How far the voters and observers of the metadata quorum have got.
# Tags from 20000 on are Ottla's own; Kafka skips them. With them, and without topics, nodes compare their clocks.
api 55 DescribeQuorum broker controller
versions 0-2
flexible 0

request
  topics [TopicData]
    topic_name string
    partitions [PartitionData]
      partition_index int32
  ottla_clock       bool       tag 20000  # asks for the receiver's clock instead
  ottla_observer_id int32 = -1 tag 20001  # of a sender that is no voter
  ottla_time_ms     int64 = -1 tag 20002  # that sender's clock

response
  error_code    int16
  error_message string?     v2+
  topics        [TopicData]
    topic_name string
    partitions [PartitionData]
      partition_index int32
      error_code      int16
      error_message   string?        v2+
      leader_id       int32
      leader_epoch    int32
      high_watermark  int64
      current_voters  [ReplicaState]
      observers       [ReplicaState]
  nodes         [Node]      v2+
    node_id   int32
    listeners [Listener]
      name string
      host string
      port uint16
  ottla_time_ms     int64 = -1 tag 20000  # this node's clock
  ottla_agreed_ms   int64 = -1 tag 20001  # the median of the clocks that it knows
  ottla_earliest_ms int64 = -1 tag 20002  # the earliest of them, once it has heard a majority of the voters

struct ReplicaState
  replica_id               int32
  replica_directory_id     uuid       v2+
  log_end_offset           int64
  last_fetch_timestamp     int64 = -1 v1+
  last_caught_up_timestamp int64 = -1 v1+
