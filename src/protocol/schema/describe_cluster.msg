# SPDX-License-Identifier: Apache-2.0
# The nodes of the cluster; v1 asks for controllers, v2 also for fenced brokers.
# Tags from 20000 on are Ottla's own; Kafka skips them. With them a node tells what it sees itself (ADR 109).
api 60 DescribeCluster broker controller
versions 0-2
flexible 0

request
  include_cluster_authorized_operations bool
  endpoint_type                         int8 = 1 v1+  # 1 brokers, 2 controllers
  include_fenced_brokers                bool     v2+
  ottla_include_view                    bool     tag 20000
  console_call                          ConsoleCall v2+ tag 10000  # Ottla's own: a call of the web console
    name             string
    params           bytes
    user             string
    is_authenticated bool
    client_host      string
    client_port      uint16
  ottla_max_clients                     int32    tag 20001  # requests so many of this broker's busiest clients
  ottla_clients_of                      string   tag 20002  # only those of this topic, with their bytes in it

response
  throttle_time_ms              int32
  error_code                    int16
  error_message                 string?
  endpoint_type                 int8 = 1                v1+
  cluster_id                    string
  controller_id                 int32 = -1
  brokers                       [DescribeClusterBroker]
    broker_id int32
    host      string
    port      int32
    rack      string?
    is_fenced bool    v2+
  cluster_authorized_operations int32 = -2147483648
  ottla_node_id                 int32 = -1 tag 20000  # who responds; -1: the other tags say nothing
  ottla_active_controller       int32 = -1 tag 20001  # the one that this node leads or follows now
  ottla_quorum_epoch            int32 tag 20002
  ottla_metadata_end            int64 tag 20003
  ottla_remote_brokers          [int32] tag 20004  # for a client on this node's machine: those on other machines
  ottla_problems                [string] tag 20005  # this and the voters need Describe on the cluster
  ottla_voters                  [OttlaVoter] tag 20006
    node_id      int32
    host         string
    port         int32
    directory_id uuid
  ottla_conditions              [OttlaCondition] tag 20007  # what else is wrong with this node; needs Describe too
    kind     string  # such as "disk" or "certificate"
    severity int8    # 0 a warning, 1 weak, 2 broken
    text     string
    advice   string
  console_result                ConsoleResult           v2+ tag 10000  # Ottla's own: the result of console_call
    is_present bool
    code       int16  # an error code; the body is then its message
    body       bytes
  ottla_client_count            int32 = -1 tag 20008  # before ottla_max_clients was applied; -1: not supported
  ottla_has_evicted_clients     bool tag 20009  # the broker has had more clients than it tracks
  ottla_has_hidden_clients      bool tag 20010  # without Describe on the cluster, a principal sees only its own
  ottla_clients                 [OttlaClient] tag 20011
    principal      string
    client_id      string
    is_cut         bool  # one of those two is longer
    host           string
    software       string
    age_ms         int64
    idle_ms        int64
    produce_rate   float64  # bytes per second
    consume_rate   float64
    request_rate   float64
    error_rate     float64
    throttle_rate  float64  # milliseconds per second
    produced_bytes int64
    consumed_bytes int64
    errors         int64
    throttle_ms    int64
    last_error     string
    topic_count    int32
    topics         [OttlaClientTopic]  # the busiest
      name     string
      produces bool
      consumes bool
    cpu_percent    float64 tag 0  # of one core, estimated; 0.4.0 does not send it
    id_count       int64   tag 1  # unless 0, the row stands for so many short-lived client ids
    sample_id      string  tag 2  # one of those
