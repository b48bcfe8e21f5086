# SPDX-License-Identifier: Apache-2.0
# State, topology and members of streams groups.
api 89 StreamsGroupDescribe broker
versions 0-1
flexible 0

request
  group_ids                     [string]
  include_authorized_operations bool
  include_topology_description  bool     v1+

response
  throttle_time_ms int32
  groups           [DescribedGroup]
    error_code                  int16
    error_message               string?
    group_id                    string
    group_state                 string
    group_epoch                 int32
    assignment_epoch            int32
    topology                    Topology?
      epoch         int32
      subtopologies [Subtopology]?
        subtopology_id            string
        source_topics             [string]
        repartition_sink_topics   [string]
        state_changelog_topics    [TopicInfo]
        repartition_source_topics [TopicInfo]
    members                     [Member]
      member_id         string
      member_epoch      int32
      instance_id       string?
      rack_id           string?
      client_id         string
      client_host       string
      topology_epoch    int32
      process_id        string
      user_endpoint     Endpoint?
      client_tags       [KeyValue]
      task_offsets      [TaskOffset]
      task_end_offsets  [TaskOffset]
      assignment        Assignment
      target_assignment Assignment
      is_classic        bool
    authorized_operations       int32 = -2147483648
    topology_description        TopologyDescription? v1+
    topology_description_status int8                 v1+
    assignor_name               string?              v1+
    rebalance_causes            [string] tag 10000  # Ottla's own: why the last rebalances began, oldest first

struct Endpoint
  host string
  port uint16

struct TaskOffset
  subtopology_id string
  partition      int32
  offset         int64

struct Assignment
  active_tasks  [TaskIds]
  standby_tasks [TaskIds]
  warmup_tasks  [TaskIds]

struct TaskIds
  subtopology_id string
  partitions     [int32]

struct KeyValue
  key   string
  value string

struct TopicInfo
  name               string
  partitions         int32
  replication_factor int16
  topic_configs      [KeyValue]

struct TopologyDescription
  subtopologies [TopologyDescriptionSubtopology] v1+
  global_stores [TopologyDescriptionGlobalStore] v1+

struct TopologyDescriptionSubtopology
  subtopology_id string                    v1+
  nodes          [TopologyDescriptionNode] v1+

struct TopologyDescriptionNode
  name          string   v1+
  node_type     int8     v1+
  source_topics [string] v1+
  sink_topic    string?  v1+
  stores        [string] v1+
  successors    [string] v1+

struct TopologyDescriptionGlobalStore
  source    TopologyDescriptionNode v1+
  processor TopologyDescriptionNode v1+
