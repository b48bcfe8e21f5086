# SPDX-License-Identifier: Apache-2.0
# A broker tells in which directory its replicas lie.
api 73 AssignReplicasToDirs controller
versions 0
flexible 0

request
  broker_id    int32
  broker_epoch int64 = -1
  directories  [DirectoryData]
    id     uuid
    topics [TopicData]
      topic_id   uuid
      partitions [PartitionData]
        partition_index int32
  ottla_is_disk_full bool tag 20000  # the replicas are intact, so a leader hands over before it goes offline (ADR 280)

response
  throttle_time_ms int32
  error_code       int16
  directories      [DirectoryData]
    id     uuid
    topics [TopicData]
      topic_id   uuid
      partitions [PartitionData]
        partition_index int32
        error_code      int16
