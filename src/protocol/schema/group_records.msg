# SPDX-License-Identifier: Apache-2.0
# Records of `__consumer_offsets`: groups of every protocol and their committed offsets.
# A key is its int16 type and a body, a value its int16 version and a body (coordinator_record.h).

# A committed offset as very old brokers keyed it.
key 0 LegacyOffsetCommitKey
versions 0
flexible never
  group     string
  topic     string
  partition int32

# A committed offset as very old brokers wrote it.
value 0 LegacyOffsetCommitValue
versions 0
flexible never
  offset           int64
  metadata         string
  commit_timestamp int64

# A committed offset.
key 1 OffsetCommitKey
versions 0
flexible never
  group     string
  topic     string
  partition int32

# v1 alone has an expiry of its own, v4 (Kafka 4.4) is flexible and has the topic's id.
value 1 OffsetCommitValue
versions 0-4
flexible 4
  offset           int64
  leader_epoch     int32 = -1 v3+
  metadata         string
  commit_timestamp int64
  expire_timestamp int64 = -1 v1
  topic_id         uuid       v4+ tag 0
  ottla_mirrored   bool       v4+ tag 20000  # a mirror has copied it, and may replace it

# A classic group.
key 2 GroupMetadataKey
versions 0
flexible never
  group string

# A classic group with all its members, written at every rebalance.
value 2 GroupMetadataValue
versions 0-4
flexible 4
  protocol_type           string
  generation              int32
  protocol                string?
  leader                  string?
  current_state_timestamp int64 = -1       v2+
  members                 [MemberMetadata]

struct MemberMetadata
  member_id         string
  group_instance_id string?    v3+
  client_id         string
  client_host       string
  rebalance_timeout int32 = -1 v1+
  session_timeout   int32
  subscription      bytes
  assignment        bytes

# A group of the new consumer protocol.
key 3 ConsumerGroupMetadataKey
versions 0
flexible never
  group_id string

# Its epoch.
value 3 ConsumerGroupMetadataValue
versions 0
flexible 0
  epoch         int32
  metadata_hash int64 tag 0

# Partition counts of a group's topics: Kafka 4.0 wrote it, later ones remove it.
key 4 ConsumerGroupPartitionMetadataKey
versions 0
flexible never
  group_id string

value 4 ConsumerGroupPartitionMetadataValue
versions 0
flexible 0
  topics [TopicMetadata]
    topic_id           uuid
    topic_name         string
    num_partitions     int32
    partition_metadata [PartitionMetadata]
      partition int32
      racks     [string]

# A member of a consumer group.
key 5 ConsumerGroupMemberMetadataKey
versions 0
flexible never
  group_id  string
  member_id string

# What the member told: subscription, client, assignor, and how it joined if it speaks the classic protocol.
value 5 ConsumerGroupMemberMetadataValue
versions 0
flexible 0
  instance_id             string?
  rack_id                 string?
  client_id               string
  client_host             string
  subscribed_topic_names  [string]
  subscribed_topic_regex  string?
  rebalance_timeout_ms    int32 = -1
  server_assignor         string?
  classic_member_metadata ClassicMemberMetadata? = empty tag 0  # absent is empty, null is a tag of its own
    session_timeout_ms  int32
    supported_protocols [ClassicProtocol]
      name     string
      metadata bytes

# The target assignment of a consumer group.
key 6 ConsumerGroupTargetAssignmentMetadataKey
versions 0
flexible never
  group_id string

value 6 ConsumerGroupTargetAssignmentMetadataValue
versions 0
flexible 0
  assignment_epoch     int32
  assignment_timestamp int64 tag 0

# What one member should own.
key 7 ConsumerGroupTargetAssignmentMemberKey
versions 0
flexible never
  group_id  string
  member_id string

value 7 ConsumerGroupTargetAssignmentMemberValue
versions 0
flexible 0
  topic_partitions [TopicPartition]
    topic_id   uuid
    partitions [int32]

# What one member owns and must give up.
key 8 ConsumerGroupCurrentMemberAssignmentKey
versions 0
flexible never
  group_id  string
  member_id string

value 8 ConsumerGroupCurrentMemberAssignmentValue
versions 0
flexible 0
  member_epoch                  int32
  previous_member_epoch         int32
  state                         int8
  assigned_partitions           [TopicPartitions]
  partitions_pending_revocation [TopicPartitions]

struct TopicPartitions
  topic_id          uuid
  partitions        [int32]
  assignment_epochs [int32]? = empty tag 0

# A member of a share group.
key 10 ShareGroupMemberMetadataKey
versions 0
flexible never
  group_id  string
  member_id string

value 10 ShareGroupMemberMetadataValue
versions 0
flexible 0
  rack_id                string?
  client_id              string
  client_host            string
  subscribed_topic_names [string]

# A share group.
key 11 ShareGroupMetadataKey
versions 0
flexible never
  group_id string

value 11 ShareGroupMetadataValue
versions 0
flexible 0
  epoch         int32
  metadata_hash int64

# The target assignment of a share group.
key 12 ShareGroupTargetAssignmentMetadataKey
versions 0
flexible never
  group_id string

value 12 ShareGroupTargetAssignmentMetadataValue
versions 0
flexible 0
  assignment_epoch     int32
  assignment_timestamp int64 tag 0

# What one member should own.
key 13 ShareGroupTargetAssignmentMemberKey
versions 0
flexible never
  group_id  string
  member_id string

value 13 ShareGroupTargetAssignmentMemberValue
versions 0
flexible 0
  topic_partitions [TopicPartition]
    topic_id   uuid
    partitions [int32]

# What one member owns.
key 14 ShareGroupCurrentMemberAssignmentKey
versions 0
flexible never
  group_id  string
  member_id string

value 14 ShareGroupCurrentMemberAssignmentValue
versions 0
flexible 0
  member_epoch          int32
  previous_member_epoch int32
  state                 int8
  assigned_partitions   [TopicPartitions]

struct TopicPartitions
  topic_id   uuid
  partitions [int32]

# Which partitions have state at the share coordinator.
key 15 ShareGroupStatePartitionMetadataKey
versions 0
flexible never
  group_id string

value 15 ShareGroupStatePartitionMetadataValue
versions 0
flexible 0
  initializing_topics [TopicPartitionsInfo]
  initialized_topics  [TopicPartitionsInfo]
  deleting_topics     [TopicInfo]

struct TopicPartitionsInfo
  topic_id   uuid
  topic_name string
  partitions [int32]

struct TopicInfo
  topic_id   uuid
  topic_name string

# The topics that a regular expression matched.
key 16 ConsumerGroupRegularExpressionKey
versions 0
flexible never
  group_id           string
  regular_expression string

value 16 ConsumerGroupRegularExpressionValue
versions 0
flexible 0
  topics    [string]
  version   int64
  timestamp int64

# A streams group.
key 17 StreamsGroupMetadataKey
versions 0
flexible never
  group_id string

value 17 StreamsGroupMetadataValue
versions 0
flexible 0
  epoch                             int32
  metadata_hash                     int64
  validated_topology_epoch          int32 = -1                      tag 0
  last_assignment_configs           [LastAssignmentConfig]? = empty tag 1
  stored_description_topology_epoch int32 = -1                      tag 2
  failed_description_topology_epoch int32 = -1                      tag 3

struct LastAssignmentConfig
  key   string
  value string

# A member of a streams group.
key 19 StreamsGroupMemberMetadataKey
versions 0
flexible never
  group_id  string
  member_id string

value 19 StreamsGroupMemberMetadataValue
versions 0
flexible 0
  instance_id          string?
  rack_id              string?
  client_id            string
  client_host          string
  rebalance_timeout_ms int32 = -1
  topology_epoch       int32
  process_id           string
  user_endpoint        Endpoint?
  client_tags          [KeyValue]

struct Endpoint
  host string
  port uint16

struct KeyValue
  key   string
  value string

# The target assignment of a streams group.
key 20 StreamsGroupTargetAssignmentMetadataKey
versions 0
flexible never
  group_id string

value 20 StreamsGroupTargetAssignmentMetadataValue
versions 0
flexible 0
  assignment_epoch     int32
  assignment_timestamp int64 tag 0

# The tasks that one member should run.
key 21 StreamsGroupTargetAssignmentMemberKey
versions 0
flexible never
  group_id  string
  member_id string

value 21 StreamsGroupTargetAssignmentMemberValue
versions 0
flexible 0
  active_tasks  [TaskIds]
  standby_tasks [TaskIds]
  warmup_tasks  [TaskIds]

struct TaskIds
  subtopology_id string
  partitions     [int32]

# The tasks that one member runs and must give up.
key 22 StreamsGroupCurrentMemberAssignmentKey
versions 0
flexible never
  group_id  string
  member_id string

value 22 StreamsGroupCurrentMemberAssignmentValue
versions 0
flexible 0
  member_epoch                     int32
  previous_member_epoch            int32
  state                            int8
  active_tasks                     [TaskIds]
  standby_tasks                    [TaskIds]
  warmup_tasks                     [TaskIds]
  active_tasks_pending_revocation  [TaskIds]
  standby_tasks_pending_revocation [TaskIds]
  warmup_tasks_pending_revocation  [TaskIds]

struct TaskIds
  subtopology_id    string
  partitions        [int32]
  assignment_epochs [int32]? = empty tag 0

# The topology of a streams group.
key 23 StreamsGroupTopologyKey
versions 0
flexible never
  group_id string

value 23 StreamsGroupTopologyValue
versions 0
flexible 0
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

struct TopicConfig
  key   string
  value string

struct TopicInfo
  name               string
  partitions         int32
  replication_factor int16
  topic_configs      [TopicConfig]
