# SPDX-License-Identifier: Apache-2.0
# Creates topics, by count and factor or by a full assignment. v4 takes -1 for the defaults, v5 tells
# configs.
# Tags from 20000 on are Ottla's own, for `topic undelete`. It sends num_partitions 0, so that a node which skips
# them refuses the request.
api 19 CreateTopics broker controller
versions 2-7
flexible 5

request
  topics        [CreatableTopic]
    name               string
    num_partitions     int32  # -1: the default, or the assignments say
    replication_factor int16  # -1: the default, or the assignments say
    assignments        [CreatableReplicaAssignment]
      partition_index int32
      broker_ids      [int32]
    configs            [CreatableTopicConfig]
      name  string
      value string?
    ottla_undelete_id  uuid        v7+ tag 20000
    ottla_accept_loss  bool        v7+ tag 20001
    ottla_copies       [OttlaCopy] v7+ tag 20002  # what the brokers have kept of it
      partition   int32
      broker_id   int32
      directory   uuid
      last_epoch  int32
      end_offset  int64
      is_complete bool
    ottla_adopts       bool        v7+ tag 20003  # the copies are unexplained logs, not those of a deleted topic
  timeout_ms    int32 = 60000
  validate_only bool  # answer as if, create nothing

response
  throttle_time_ms int32
  topics           [CreatableTopicResult]
    name                    string
    topic_id                uuid                     v7+
    error_code              int16
    error_message           string?
    topic_config_error_code int16                    v5+ tag 0
    num_partitions          int32 = -1               v5+
    replication_factor      int16 = -1               v5+
    configs                 [CreatableTopicConfigs]? v5+
      name          string
      value         string?
      read_only     bool
      config_source int8 = -1
      is_sensitive  bool
    ottla_end_offsets       [int64]                  v7+ tag 20000  # of an undeleted topic, by partition
    ottla_incomplete        [int32]                  v7+ tag 20001  # its partitions that may lack records
    ottla_warning           string                   v7+ tag 20002  # for the user, about an undelete that succeeded
