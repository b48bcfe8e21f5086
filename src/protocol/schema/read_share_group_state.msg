# SPDX-License-Identifier: Apache-2.0
# A partition leader reads the state of a share group.
api 84 ReadShareGroupState broker
versions 0
flexible 0

request
  group_id string
  topics   [ReadStateData]
    topic_id   uuid
    partitions [PartitionData]
      partition    int32
      leader_epoch int32

response
  results [ReadStateResult]
    topic_id   uuid
    partitions [PartitionResult]
      partition     int32
      error_code    int16
      error_message string?
      state_epoch   int32
      start_offset  int64
      state_batches [StateBatch]
        first_offset   int64
        last_offset    int64
        delivery_state int8
        delivery_count int16
      ottla_log_epoch int32 = -1 tag 20000
