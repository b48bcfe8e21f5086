# SPDX-License-Identifier: Apache-2.0
# Records of `__share_group_state`: how far a share group has got in one partition.

# The whole state of a share group in one partition.
key 0 ShareSnapshotKey
versions 0
flexible never
  group_id  string
  topic_id  uuid
  partition int32

# Start offset, epochs and batches of records with their delivery state.
value 0 ShareSnapshotValue
versions 0
flexible 0
  snapshot_epoch          int32
  state_epoch             int32
  leader_epoch            int32
  start_offset            int64
  delivery_complete_count int32 = -1   tag 0
  create_timestamp        int64
  write_timestamp         int64
  state_batches           [StateBatch]
    first_offset   int64
    last_offset    int64
    delivery_state int8
    delivery_count int16
  ottla_log_epoch         int32 = -1   tag 20000  # the partition's leader epoch at the last write

# What changed since the last snapshot.
key 1 ShareUpdateKey
versions 0
flexible never
  group_id  string
  topic_id  uuid
  partition int32

# Start offset, epochs and changed batches.
value 1 ShareUpdateValue
versions 0
flexible 0
  snapshot_epoch          int32
  leader_epoch            int32
  start_offset            int64
  delivery_complete_count int32 = -1   tag 0
  state_batches           [StateBatch]
    first_offset   int64
    last_offset    int64
    delivery_state int8
    delivery_count int16
  ottla_log_epoch         int32 = -1   tag 20000  # the partition's leader epoch at the last write
