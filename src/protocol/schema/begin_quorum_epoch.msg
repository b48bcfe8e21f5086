# SPDX-License-Identifier: Apache-2.0
# A new leader of the metadata quorum announces itself.
api 53 BeginQuorumEpoch controller
versions 0-1
flexible 1

request
  cluster_id       string?
  voter_id         int32 = -1       v1+
  topics           [TopicData]
    topic_name string
    partitions [PartitionData]
      partition_index    int32
      voter_directory_id uuid  v1+
      leader_id          int32
      leader_epoch       int32
  leader_endpoints [LeaderEndpoint] v1+
    name string
    host string
    port uint16
  founded_at       int64 v1+ tag 10000  # Ottla's own: when the sender's cluster was founded; 0: unknown
  history_id       int64 v1+ tag 10001  # Ottla's own: the sender's metadata history; 0: unknown

response
  error_code     int16
  topics         [TopicData]
    topic_name string
    partitions [PartitionData]
      partition_index int32
      error_code      int16
      leader_id       int32
      leader_epoch    int32
  node_endpoints [NodeEndpoint] v1+ tag 0
    node_id int32
    host    string
    port    uint16
