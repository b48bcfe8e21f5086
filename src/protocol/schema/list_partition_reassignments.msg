# SPDX-License-Identifier: Apache-2.0
# Which partitions are moving.
api 46 ListPartitionReassignments broker controller
versions 0
flexible 0

request
  timeout_ms int32 = 60000
  topics     [ListPartitionReassignmentsTopics]?
    name              string
    partition_indexes [int32]
  ottla_balancer     bool    tag 20000  # Ottla's own: describe the balancer instead
  ottla_decommission [int32] tag 20001  # as if these brokers were decommissioned too

response
  throttle_time_ms int32
  error_code       int16
  error_message    string?
  topics           [OngoingTopicReassignment]
    name       string
    partitions [OngoingPartitionReassignment]
      partition_index   int32
      replicas          [int32]
      adding_replicas   [int32]
      removing_replicas [int32]
  ottla_balancer   OttlaBalancer tag 20000
    mode    string  # empty: the controller has no balancer
    goals   [OttlaGoal]
      name       string
      is_enabled bool
      running    int64
      planned    int64
      bytes_left int64
      waiting    string  # why it waits for something that will pass
      blocked    string  # why it cannot be reached
    moves   [OttlaMove]  # those that run, and the first that are planned
      topic      string
      partition  int32
      from       int32
      to         int32
      goal       string
      is_running bool
      bytes      int64
      bytes_left int64
    leaving [OttlaLeavingBroker]
      broker_id int32
      replicas  int64
    loads   [OttlaBrokerLoad] tag 0  # of the brokers that take replicas, once the running moves have ended
      broker_id int32
      stored    int64  # bytes
      written   int64  # bytes per second, to all its replicas
      served    int64  # bytes per second, from and to the clients of the partitions that it should lead
    uneven  string tag 1  # what no move can even out
