# SPDX-License-Identifier: Apache-2.0
# Values of `__remote_log_metadata`, each behind the varints 1, its type and 0 (KIP-405).

# The copy of a segment to the remote store begins: type 0.
message RemoteLogSegmentMetadataRecord
versions 0
flexible 0
  remote_log_segment_id    RemoteLogSegmentIdEntry
    topic_id_partition TopicIdPartitionEntry
      name      string
      id        uuid
      partition int32
    id                 uuid
  start_offset             int64
  end_offset               int64   # inclusive
  broker_id                int32
  max_timestamp_ms         int64
  event_timestamp_ms       int64
  segment_leader_epochs    [SegmentLeaderEpochEntry]
    leader_epoch int32
    offset       int64
  segment_size_in_bytes    int32
  custom_metadata          bytes?
  remote_log_segment_state int8
  txn_index_empty          bool tag 0

# A remote segment changes its state: type 1.
message RemoteLogSegmentMetadataUpdateRecord
versions 0
flexible 0
  remote_log_segment_id    RemoteLogSegmentIdEntry
    topic_id_partition TopicIdPartitionEntry
      name      string
      id        uuid
      partition int32
    id                 uuid
  broker_id                int32
  event_timestamp_ms       int64
  custom_metadata          bytes?
  remote_log_segment_state int8

# The deletion of a partition's remote segments changes its state: type 2.
message RemotePartitionDeleteMetadataRecord
versions 0
flexible 0
  topic_id_partition            TopicIdPartitionEntry
    name      string
    id        uuid
    partition int32
  broker_id                     int32
  event_timestamp_ms            int64
  remote_partition_delete_state int8
