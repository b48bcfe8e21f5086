# SPDX-License-Identifier: Apache-2.0
# A registered broker is alive, wants to be fenced or to shut down, or has lost directories.
# Tags from 20000 on are Ottla's own; Kafka skips them. With them a broker asks for a short timeout (ADR 103).
api 63 BrokerHeartbeat controller
versions 0-2
flexible 0

request
  broker_id               int32
  broker_epoch            int64 = -1
  current_metadata_offset int64
  want_fence              bool
  want_shut_down          bool
  offline_log_dirs        [uuid]     v1+ tag 0
  cordoned_log_dirs       [uuid]?    v2+ tag 1
  ottla_interval_ms        int32 tag 20000  # the pause between its heartbeats; 0: it declares nothing
  ottla_round_trip_ms      int32 tag 20001
  ottla_reconnect_ms       int32 tag 20002  # how long it needs to replace a lost connection
  ottla_session_timeout_ms int32 tag 20003  # broker.session.timeout.ms, if that is set on the broker
  ottla_usage              OttlaUsage tag 20004  # for the balancer, now and then
    disks         [OttlaDisk]
      id          uuid
      total_bytes int64
      free_bytes  int64
    replicas      [OttlaReplicaSize]  # the largest ones, and those that are moving
      topic_id  uuid
      partition int32
      bytes     int64
    average_bytes int64  # of the other replicas
    has_traffic   bool tag 0  # the broker measures it
    traffic       [OttlaTraffic] tag 1  # of clients in the last interval, for the busiest partitions
      topic_id  uuid
      partition int32
      produced  int64  # bytes per second
      consumed  int64
    missing_trash [OttlaMissingLog] tag 2  # while a broker is decommissioned: complete copies that the metadata expects in vain
      topic_id  uuid
      partition int32
    set_aside     [OttlaSetAsideLog] tag 3  # and the logs that the metadata does not explain
      topic_id   uuid
      name       string
      partition  int32
      last_epoch int32
      end_offset int64
    is_trash_truncated bool tag 4  # one of those two lists has reached its limit
  ottla_disk_speeds        [OttlaDiskSpeed] tag 20005  # of the log directories that are slow or were just written to (ADR 240)
    id                uuid
    slow_commit_ms    int32  # the typical commit while the disk counts as slow; otherwise 0
    slowest_commit_ms int32  # what the controller compares (src/node/membership/disk_speed.h), rounded up; 0 without recent commits
  ottla_hands_over         bool tag 20006  # the broker takes part in handovers (ADR 280)
  ottla_handover_reports   [OttlaHandoverReport] tag 20007
    id         int64
    successors [int32]  # the replicas that have every record which the leader has acknowledged by itself

response
  throttle_time_ms int32
  error_code       int16
  is_caught_up     bool
  is_fenced        bool = true
  should_shut_down bool
  ottla_is_standby bool tag 20000  # with NOT_CONTROLLER: this controller wants heartbeats all the same
  ottla_handovers  OttlaHandovers tag 20001  # for a broker that takes part in them
    last_id      int64  # the newest id so far; the upper half of an id is the controller's epoch. 0: no information
    metadata_end int64  # the handovers that are not listed have ended before this offset
    is_pending   bool   # there is a handover, listed or not, so the controller wants the next heartbeat soon
    partitions   [OttlaHandover]
      id           int64
      topic_id     uuid
      partition    int32
      leader_epoch int32
