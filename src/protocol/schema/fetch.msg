# SPDX-License-Identifier: Apache-2.0
# Reads record batches from partitions: consumers, followers and the metadata quorum alike. v7 has sessions
# (KIP-227), v9 leader epochs, v11 preferred replicas (KIP-392), v12 divergence, v13 topic ids, v15 the
# replica's state, v16 new leaders, v17 directory ids, v18 the follower's high watermark (KIP-1166).
api 1 Fetch broker controller
versions 4-18
flexible 12

request
  cluster_id            string?            v12+ tag 0
  replica_id            int32 = -1         v4-14
  replica_state         ReplicaState       v15+ tag 1
    replica_id    int32 = -1
    replica_epoch int64 = -1
  max_wait_ms           int32  # how long to wait for min_bytes
  min_bytes             int32
  max_bytes             int32 = 2147483647
  isolation_level       int8  # 1: up to the last stable offset only
  session_id            int32              v7+
  session_epoch         int32 = -1         v7+  # 0 opens a session, -1 asks without one
  topics                [FetchTopic]
    topic      string           v4-12
    topic_id   uuid             v13+
    partitions [FetchPartition]
      partition            int32
      current_leader_epoch int32 = -1                  v9+
      fetch_offset         int64
      last_fetched_epoch   int32 = -1                  v12+  # the leader answers with diverging_epoch if it differs
      log_start_offset     int64 = -1                  v5+
      partition_max_bytes  int32
      replica_directory_id uuid                        v17+ tag 0
      high_watermark       int64 = 9223372036854775807 v18+ tag 1  # the default: the follower does not tell
  forgotten_topics_data [ForgottenTopic]   v7+
    topic      string  v7-12
    topic_id   uuid    v13+
    partitions [int32]
  rack_id               string             v11+
  founded_at            int64              v12+ tag 10000  # Ottla's own, in the metadata quorum: when the sender's cluster was founded; 0: unknown
  history_id            int64              v12+ tag 10001  # Ottla's own: the sender's metadata history; 0: unknown
  wants_history         bool               v12+ tag 10002  # Ottla's own: requests the history of the metadata log

response
  throttle_time_ms int32
  error_code       int16                    v7+
  session_id       int32                    v7+
  responses        [FetchableTopicResponse]
    topic      string          v4-12
    topic_id   uuid            v13+
    partitions [PartitionData]
      partition_index        int32
      error_code             int16
      high_watermark         int64
      last_stable_offset     int64 = -1
      log_start_offset       int64 = -1            v5+
      diverging_epoch        EpochEndOffset        v12+ tag 0
        epoch      int32 = -1
        end_offset int64 = -1
      current_leader         LeaderIdAndEpoch      v12+ tag 1
        leader_id    int32 = -1
        leader_epoch int32 = -1
      snapshot_id            SnapshotId            v12+ tag 2
        end_offset int64 = -1
        epoch      int32 = -1
      aborted_transactions   [AbortedTransaction]?  # null unless read_committed; sorted by first offset
        producer_id  int64
        first_offset int64
      preferred_read_replica int32 = -1            v11+  # ask that broker instead; no records then
      records                records? = empty  # empty, not null, on an error
      ottla_is_intact        bool                  v12+ tag 20000  # for followers: compaction has purged no tombstone or marker from the fetch offset on
      ottla_purge_count      int32                 v12+ tag 20001  # for followers: changes when compaction purges some
  node_endpoints   [NodeEndpoint]           v16+ tag 0
    node_id int32
    host    string
    port    int32
    rack    string?
  founded_at       int64                    v12+ tag 10000  # Ottla's own, in the metadata quorum: when the sender's cluster was founded; 0: unknown
  history          string                   v12+ tag 10001  # Ottla's own: the history of the metadata log, if it was requested
