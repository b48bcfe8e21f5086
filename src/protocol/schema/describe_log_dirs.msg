# SPDX-License-Identifier: Apache-2.0
# Sizes of replicas by log directory. v4 has the space of the volume, v5 cordoned directories (KIP-1066).
api 35 DescribeLogDirs broker
versions 1-5
flexible 2

request
  topics [DescribableLogDirTopic]?
    topic      string
    partitions [int32]
  ottla_trash    bool v4+ tag 20000  # Ottla's own: also list the trash
  ottla_hold_id  uuid v4+ tag 20001  # only this topic, which does not give way to disk pressure for a while
  ottla_purged_id uuid v4+ tag 20002  # requests ottla_purge_backlog
  ottla_directories bool v4+ tag 20003  # requests the three tagged fields of each directory

response
  throttle_time_ms int32
  error_code       int16                   v3+
  results          [DescribeLogDirsResult]
    error_code   int16
    log_dir      string
    topics       [DescribeLogDirsTopic]
      name       string
      partitions [DescribeLogDirsPartition]
        partition_index int32
        partition_size  int64
        offset_lag      int64
        is_future_key   bool
    total_bytes  int64 = -1             v4+
    usable_bytes int64 = -1             v4+
    is_cordoned  bool = False           v5+
    ottla_directory_id         uuid v4+ tag 20000
    ottla_has_metadata_log     bool v4+ tag 20001
    ottla_is_only_for_metadata bool v4+ tag 20002  # it is metadata.log.dir, and not in log.dirs
  ottla_has_trash  bool                    v4+ tag 20000  # the broker has understood ottla_trash
  ottla_trash      [OttlaTrashTopic]       v4+ tag 20001
    topic_id   uuid
    name       string
    state      int8  # 0: deleted, 1: the metadata does not explain it, 2: its files are being removed
    since_ms   int64
    expires_ms int64 = -1
    partitions int32
    is_busy    bool  # more of its logs are on their way into the trash
    logs       [OttlaTrashLog]
      partition       int32
      directory       uuid
      bytes           int64
      last_epoch      int32 = -1
      end_offset      int64 = -1
      has_remote_part bool
      is_complete     bool
      is_moving       bool v4+ tag 0  # its directory is cordoned, and the broker moves it to another one
  ottla_purge_backlog string               v4+ tag 20002  # what that purge has yet to do in the remote store
