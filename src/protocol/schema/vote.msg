# SPDX-License-Identifier: Apache-2.0
# A candidate of the metadata quorum asks for a vote; v2 may ask whether it would get one (KIP-996).
api 52 Vote controller
versions 0-2
flexible 0

request
  cluster_id string?
  voter_id   int32 = -1  v1+
  topics     [TopicData]
    topic_name string
    partitions [PartitionData]
      partition_index      int32
      replica_epoch        int32
      replica_id           int32
      replica_directory_id uuid  v1+
      voter_directory_id   uuid  v1+
      last_offset_epoch    int32
      last_offset          int64
      pre_vote             bool  v2+  # would you vote for me?
  founded_at int64 tag 10000  # Ottla's own: when the sender's cluster was founded; 0: unknown
  history_id int64 tag 10001  # Ottla's own: the sender's metadata history; 0: unknown
  is_recovering bool tag 10002  # Ottla's own: the candidate recovers a lost quorum

response
  error_code     int16
  topics         [TopicData]
    topic_name string
    partitions [PartitionData]
      partition_index int32
      error_code      int16
      leader_id       int32
      leader_epoch    int32
      vote_granted    bool
  node_endpoints [NodeEndpoint] v1+ tag 0
    node_id int32
    host    string
    port    uint16
  lacks_log      bool tag 10000  # Ottla's own: the voter has lost its log, so its vote starts a new metadata history
