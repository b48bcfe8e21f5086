# SPDX-License-Identifier: Apache-2.0
# The start offset of a share group, without its batches.
api 87 ReadShareGroupStateSummary broker
versions 0-1
flexible 0

request
  group_id string
  topics   [ReadStateSummaryData]
    topic_id   uuid
    partitions [PartitionData]
      partition    int32
      leader_epoch int32

response
  results [ReadStateSummaryResult]
    topic_id   uuid
    partitions [PartitionResult]
      partition               int32
      error_code              int16
      error_message           string?
      state_epoch             int32
      leader_epoch            int32
      start_offset            int64
      delivery_complete_count int32 = -1 v1+
      ottla_log_epoch         int32 = -1 tag 20000
