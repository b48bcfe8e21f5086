# SPDX-License-Identifier: Apache-2.0
# Joining, staying in and leaving a streams group (KIP-1071). v1 knows topology descriptions (KIP-1331).
api 88 StreamsGroupHeartbeat broker
versions 0-1
flexible 0

request
  group_id                   string
  member_id                  string
  member_epoch               int32
  endpoint_information_epoch int32
  instance_id                string?
  rack_id                    string?
  rebalance_timeout_ms       int32 = -1
  topology                   Topology?
    epoch         int32
    subtopologies [Subtopology]
      subtopology_id            string
      source_topics             [string]
      source_topic_regex        [string]
      state_changelog_topics    [TopicInfo]
      repartition_sink_topics   [string]
      repartition_source_topics [TopicInfo]
      copartition_groups        [CopartitionGroup]
        source_topics             [int16]
        source_topic_regex        [int16]
        repartition_source_topics [int16]
  active_tasks               [TaskIds]?
  standby_tasks              [TaskIds]?
  warmup_tasks               [TaskIds]?
  process_id                 string?
  user_endpoint              Endpoint?
  client_tags                [KeyValue]?
  task_offsets               [TaskOffset]?
  task_end_offsets           [TaskOffset]?
  shutdown_application       bool = False

struct KeyValue
  key   string
  value string

struct TopicInfo
  name               string
  partitions         int32
  replication_factor int16
  topic_configs      [KeyValue]

struct Endpoint
  host string
  port uint16

struct TaskOffset
  subtopology_id string
  partition      int32
  offset         int64

struct TaskIds
  subtopology_id string
  partitions     [int32]

response
  throttle_time_ms               int32
  error_code                     int16
  error_message                  string?
  member_id                      string
  member_epoch                   int32
  heartbeat_interval_ms          int32
  acceptable_recovery_lag_legacy int32                   v0
  task_offset_interval_ms        int32
  acceptable_recovery_lag        int64 = -1              v1+
  status                         [Status]? = empty
  active_tasks                   [TaskIds]?
  standby_tasks                  [TaskIds]?
  warmup_tasks                   [TaskIds]?
  topology_description_required  bool                    v1+
  endpoint_information_epoch     int32
  partitions_by_user_endpoint    [EndpointToPartitions]?
    user_endpoint      Endpoint
    active_partitions  [TopicPartition]
    standby_partitions [TopicPartition]

struct Status
  status_code   int8
  status_detail string

struct TopicPartition
  topic      string
  partitions [int32]

struct TaskIds
  subtopology_id string
  partitions     [int32]

struct Endpoint
  host string
  port uint16
