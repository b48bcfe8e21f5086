# SPDX-License-Identifier: Apache-2.0
# A partition leader stores the state of a share group; v1 counts what is delivered (KIP-1226).
api 85 WriteShareGroupState broker
versions 0-1
flexible 0

request
  group_id string
  topics   [WriteStateData]
    topic_id   uuid
    partitions [PartitionData]
      partition               int32
      state_epoch             int32
      leader_epoch            int32
      start_offset            int64
      delivery_complete_count int32 = -1   v1+
      state_batches           [StateBatch]
        first_offset   int64
        last_offset    int64
        delivery_state int8
        delivery_count int16
      ottla_log_epoch         int32 = -1   tag 20000  # the partition's current leader epoch
      ottla_rewinds           bool         tag 20001  # replaces a state of an older log epoch

response
  results [WriteStateResult]
    topic_id   uuid
    partitions [PartitionResult]
      partition     int32
      error_code    int16
      error_message string?
