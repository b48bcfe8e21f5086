# Recording rules that give Ottla's metrics the names which the Prometheus JMX exporter gives Kafka's. They read only
# Ottla's series, so they add nothing for the Kafka nodes of a mixed cluster. docs/ALERTS.md lists the differences.
# The exporter's configurations spell some names in two ways. Delete the one of the last two groups that you do not use.
# Dashboards use irate(...[1m]), which needs two samples a minute. Keep `interval` at or above your scrape interval.
groups:
  - name: kafka-names
    interval: 30s
    rules:
      # As in Kafka, only a controller has the controller's series, and only a broker has the broker's.
      - record: kafka_controller_kafkacontroller_activecontrollercount
        expr: ottla_active_controller and ottla_controller_role
      # Every Ottla node knows these counts. Only the active controller reports them here, so that a sum is right.
      - record: kafka_controller_kafkacontroller_activebrokercount
        expr: ottla_cluster_live_brokers and ottla_active_controller == 1
      - record: kafka_controller_kafkacontroller_globaltopiccount
        expr: ottla_cluster_topics and ottla_active_controller == 1
      - record: kafka_controller_kafkacontroller_globalpartitioncount
        expr: ottla_cluster_partitions and ottla_active_controller == 1
      - record: kafka_controller_kafkacontroller_offlinepartitionscount
        expr: (ottla_cluster_offline_partitions and ottla_active_controller == 1) or 0 * ottla_controller_role
      - record: kafka_controller_kafkacontroller_fencedbrokercount
        expr: >
          (ottla_cluster_brokers - ottla_cluster_live_brokers and ottla_active_controller == 1)
          or 0 * ottla_controller_role
      - record: kafka_controller_kafkacontroller_preferredreplicaimbalancecount
        expr: (ottla_cluster_non_preferred_leaders and ottla_active_controller == 1) or 0 * ottla_controller_role
      # A node that cannot apply its metadata stops.
      - record: kafka_controller_kafkacontroller_metadataerrorcount
        expr: 0 * ottla_controller_role

      - record: kafka_server_kafkaserver_brokerstate
        expr: ottla_broker_state
      - record: kafka_server_replicamanager_leadercount
        expr: ottla_leaders and ottla_broker_state
      - record: kafka_server_replicamanager_partitioncount
        expr: ottla_leaders + ottla_followers and ottla_broker_state
      - record: kafka_server_replicamanager_underreplicatedpartitions
        expr: ottla_under_replicated_partitions and ottla_broker_state
      - record: kafka_server_replicamanager_underminisrpartitioncount
        expr: ottla_under_min_isr_partitions and ottla_broker_state
      - record: kafka_server_replicamanager_atminisrpartitioncount
        expr: ottla_at_min_isr_partitions and ottla_broker_state
      # Each affected partition has a series. One without a topic counts those that the node does not name, and is
      # mostly 0.
      - record: kafka_cluster_partition_underreplicated
        expr: >
          sum without (state) (ottla_short_isr{state="under_replicated"})
          or clamp_min(ottla_under_replicated_partitions
          - sum without (topic, partition, state) (ottla_short_isr{state="under_replicated"}), 0)
          or (ottla_under_replicated_partitions and ottla_broker_state)
      - record: kafka_cluster_partition_underminisr
        expr: >
          sum without (state) (ottla_short_isr{state="under_min_isr"})
          or clamp_min(ottla_under_min_isr_partitions
          - sum without (topic, partition, state) (ottla_short_isr{state="under_min_isr"}), 0)
          or (ottla_under_min_isr_partitions and ottla_broker_state)
      - record: kafka_cluster_partition_atminisr
        expr: >
          sum without (state) (ottla_short_isr{state="at_min_isr"})
          or clamp_min(ottla_at_min_isr_partitions
          - sum without (topic, partition, state) (ottla_short_isr{state="at_min_isr"}), 0)
          or (ottla_at_min_isr_partitions and ottla_broker_state)
      - record: kafka_server_replicafetchermanager_maxlag
        labels: {clientId: Replica, clientid: Replica}
        expr: max without (follower) (ottla_replica_lag_records) or 0 * ottla_broker_state
      - record: kafka_server_fetchsessioncache_numincrementalfetchsessions
        expr: ottla_fetch_sessions and ottla_broker_state

      # Kafka takes a full disk offline.
      - record: kafka_log_logmanager_offlinelogdirectorycount
        expr: sum without (directory) (ottla_log_directory_offline + ottla_log_directory_full) and ottla_broker_state
      - record: kafka_log_log_size
        expr: >
          ottla_partition_size_bytes or (ottla_topic_size_bytes unless ignoring (partition) ottla_partition_size_bytes)
      - record: kafka_log_log_logstartoffset
        expr: ottla_partition_log_start_offset
      - record: kafka_log_log_logendoffset
        expr: ottla_partition_log_end_offset
      - record: kafka_server_kafkaserver_linux_disk_read_bytes
        expr: ottla_disk_read_bytes_total
      - record: kafka_server_kafkaserver_linux_disk_write_bytes
        expr: ottla_disk_written_bytes_total

      - record: kafka_coordinator_group_groupmetadatamanager_numgroups
        expr: sum without (type, state) (ottla_groups{type="classic"})
      - record: kafka_coordinator_group_groupmetadatamanager_numgroupsempty
        expr: sum without (type, state) (ottla_groups{type="classic",state="Empty"})
      - record: kafka_coordinator_group_groupmetadatamanager_numgroupspreparingrebalance
        expr: sum without (type, state) (ottla_groups{type="classic",state="PreparingRebalance"})
      - record: kafka_coordinator_group_groupmetadatamanager_numgroupscompletingrebalance
        expr: sum without (type, state) (ottla_groups{type="classic",state="CompletingRebalance"})
      - record: kafka_coordinator_group_groupmetadatamanager_numgroupsstable
        expr: sum without (type, state) (ottla_groups{type="classic",state="Stable"})
      - record: kafka_coordinator_group_groupmetadatamanager_numgroupsdead
        expr: 0 * ottla_broker_state

      - record: kafka_server_transaction_coordinator_metrics_transactional_id_count
        expr: ottla_transactional_ids
      - record: kafka_server_transaction_coordinator_metrics_active_transaction_total_time_max
        expr: 1000 * ottla_oldest_transaction_age_seconds
      - record: kafka_server_transaction_coordinator_metrics_transaction_timeout_count
        expr: ottla_transaction_timeouts_total and ottla_broker_state
      - record: kafka_server_transaction_coordinator_metrics_transaction_timeout_rate
        expr: rate(ottla_transaction_timeouts_total[2m]) and ottla_broker_state
      - record: kafka_server_transaction_coordinator_metrics_prepare_commit_to_complete_commit_latency
        expr: >
          1000 * rate(ottla_transaction_marker_duration_seconds_sum[2m])
          / rate(ottla_transaction_marker_duration_seconds_count[2m]) >= 0
      - record: kafka_server_transaction_coordinator_metrics_partition_load_time_avg
        expr: 1000 * ottla_transaction_load_duration_seconds_sum / ottla_transaction_load_duration_seconds_count
      - record: kafka_server_transaction_coordinator_metrics_partition_load_time_max
        expr: 1000 * histogram_quantile(1, ottla_transaction_load_duration_seconds_bucket)

      - record: kafka_server_produce_throttle_time
        expr: >
          1000 * sum without (api) (rate(ottla_throttle_seconds_total{api="Produce"}[2m]))
          / sum without (api) (rate(ottla_throttled_requests_total{api="Produce"}[2m])) >= 0
      - record: kafka_server_fetch_throttle_time
        expr: >
          1000 * sum without (api) (rate(ottla_throttle_seconds_total{api="Fetch"}[2m]))
          / sum without (api) (rate(ottla_throttled_requests_total{api="Fetch"}[2m])) >= 0
      - record: kafka_server_request_throttle_time
        expr: >
          1000 * sum without (api) (rate(ottla_throttle_seconds_total{api!~"Produce|Fetch"}[2m]))
          / sum without (api) (rate(ottla_throttled_requests_total{api!~"Produce|Fetch"}[2m])) >= 0

      # A shard is both a network thread and a request handler.
      - record: kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent
        expr: 1 - avg without (shard) (rate(ottla_event_loop_busy_seconds_total{shard!="control"}[2m]))
      - record: kafka_server_kafkarequesthandlerpool_requesthandleravgidlepercent_oneminuterate
        expr: 1 - avg without (shard) (rate(ottla_event_loop_busy_seconds_total{shard!="control"}[2m]))
      - record: kafka_network_socketserver_networkprocessoravgidle_percent
        expr: 1 - avg without (shard) (rate(ottla_event_loop_busy_seconds_total{shard!="control"}[2m]))
      - record: kafka_network_socketserver_networkprocessoravgidlepercent
        expr: 1 - avg without (shard) (rate(ottla_event_loop_busy_seconds_total{shard!="control"}[2m]))
      # The seconds that are spent in a queue each second are its mean length.
      - record: kafka_network_requestchannel_requestqueuesize
        expr: sum without (request, stage) (rate(ottla_request_stage_duration_seconds_sum{stage="queue"}[2m]))
      - record: kafka_network_requestchannel_responsequeuesize
        expr: sum without (request, stage) (rate(ottla_request_stage_duration_seconds_sum{stage="response_queue"}[2m]))

      # The times of requests, in three steps: the buckets, their quantiles, and a name for each stage.
      - record: ottla:request_stage_bucket:rate2m
        expr: rate(ottla_request_stage_duration_seconds_bucket[2m])
      - record: ottla:request_stage_bucket:rate2m
        labels: {stage: total}
        expr: >
          rate(ottla_response_duration_seconds_bucket[2m])
          or sum without (api, side) (label_replace(
          rate(ottla_request_duration_seconds_bucket{api!~"Produce|Fetch|Metadata|OffsetCommit"}[2m]),
          "request", "$1", "api", "(.*)"))
      - record: ottla:request_stage_bucket:rate2m
        labels: {request: Fetch}
        expr: sum without (request) (ottla:request_stage_bucket:rate2m{request=~"FetchConsumer|FetchFollower"})
      - record: ottla:request_stage_ms:quantile
        labels: {quantile: "0.50"}
        expr: 1000 * histogram_quantile(0.50, ottla:request_stage_bucket:rate2m) >= 0
      - record: ottla:request_stage_ms:quantile
        labels: {quantile: "0.75"}
        expr: 1000 * histogram_quantile(0.75, ottla:request_stage_bucket:rate2m) >= 0
      - record: ottla:request_stage_ms:quantile
        labels: {quantile: "0.95"}
        expr: 1000 * histogram_quantile(0.95, ottla:request_stage_bucket:rate2m) >= 0
      - record: ottla:request_stage_ms:quantile
        labels: {quantile: "0.98"}
        expr: 1000 * histogram_quantile(0.98, ottla:request_stage_bucket:rate2m) >= 0
      - record: ottla:request_stage_ms:quantile
        labels: {quantile: "0.99"}
        expr: 1000 * histogram_quantile(0.99, ottla:request_stage_bucket:rate2m) >= 0
      - record: ottla:request_stage_ms:quantile
        labels: {quantile: "0.999"}
        expr: 1000 * histogram_quantile(0.999, ottla:request_stage_bucket:rate2m) >= 0
      - record: kafka_network_requestmetrics_totaltimems
        expr: sum without (stage) (ottla:request_stage_ms:quantile{stage="total"})
      - record: kafka_network_requestmetrics_requestqueuetimems
        expr: sum without (stage) (ottla:request_stage_ms:quantile{stage="queue"})
      - record: kafka_network_requestmetrics_localtimems
        expr: sum without (stage) (ottla:request_stage_ms:quantile{stage="disk"})
      - record: kafka_network_requestmetrics_remotetimems
        expr: sum without (stage) (ottla:request_stage_ms:quantile{stage=~"replication|records"})
      - record: kafka_network_requestmetrics_responsequeuetimems
        expr: sum without (stage) (ottla:request_stage_ms:quantile{stage="response_queue"})
      - record: kafka_network_requestmetrics_responsesendtimems
        expr: sum without (stage) (ottla:request_stage_ms:quantile{stage="sending"})

  - name: kafka-names-ending-in-total
    interval: 30s
    rules:
      - record: kafka_server_brokertopicmetrics_bytesin_total
        expr: ottla_topic_bytes_in_total or ottla_bytes_in_total
      - record: kafka_server_brokertopicmetrics_bytesout_total
        expr: ottla_topic_bytes_out_total or ottla_bytes_out_total
      - record: kafka_server_brokertopicmetrics_messagesin_total
        expr: ottla_topic_records_in_total or ottla_records_in_total
      - record: kafka_server_brokertopicmetrics_totalproducerequests_total
        expr: ottla_topic_produces_total or ottla_produces_total
      - record: kafka_server_brokertopicmetrics_totalfetchrequests_total
        expr: ottla_topic_fetches_total or ottla_fetches_total
      - record: kafka_server_brokertopicmetrics_failedproducerequests_total
        expr: ottla_topic_failed_produces_total or 0 * ottla_topic_bytes_in_total or ottla_failed_produces_total
      - record: kafka_server_brokertopicmetrics_failedfetchrequests_total
        expr: ottla_topic_failed_fetches_total or 0 * ottla_topic_bytes_in_total or ottla_failed_fetches_total
      # Ottla never converts records.
      - record: kafka_server_brokertopicmetrics_producemessageconversions_total
        expr: 0 * ottla_broker_state
      - record: kafka_server_brokertopicmetrics_fetchmessageconversions_total
        expr: 0 * ottla_broker_state
      - record: kafka_server_replicamanager_isrshrinks_total
        expr: ottla_isr_shrinks_total and ottla_broker_state
      - record: kafka_server_replicamanager_isrexpands_total
        expr: ottla_isr_expands_total and ottla_broker_state
      - record: kafka_controller_controllerstats_uncleanleaderelections_total
        expr: ottla_unclean_leader_elections_total and ottla_controller_role
      - record: kafka_server_fetchsessioncache_incrementalfetchsessionevictions_total
        expr: ottla_fetch_session_evictions_total and ottla_broker_state
      - record: kafka_network_requestmetrics_requests_total
        expr: >
          sum without (api, side) (label_replace(ottla_request_duration_seconds_count, "request", "$1", "api", "(.*)"))
          or ottla_response_duration_seconds_count{request=~"FetchConsumer|FetchFollower"}
      - record: kafka_network_requestmetrics_errors_total
        expr: sum without (api) (label_replace(ottla_request_errors_total, "request", "$1", "api", "(.*)"))
      - record: kafka_server_socket_server_metrics_connection_count
        expr: sum without (side) (ottla_connections)
      - record: kafka_server_socket_server_metrics_connection_creation_rate
        expr: sum without (side) (rate(ottla_connections_opened_total[2m]))
      - record: kafka_server_socket_server_metrics_connection_close_rate
        expr: sum without (side) (rate(ottla_connections_closed_total[2m]))
      - record: kafka_server_raftmetrics_current_epoch
        expr: ottla_quorum_epoch
      - record: kafka_server_raftmetrics_current_leader
        expr: ottla_quorum_leader
      - record: kafka_server_raftmetrics_current_vote
        expr: ottla_quorum_vote
      - record: kafka_server_raftmetrics_current_state
        expr: >
          label_replace(ottla_active_controller == 1, "current_state", "leader", "", "")
          or label_replace(ottla_controller_role and ottla_controller_known > ottla_active_controller,
          "current_state", "follower", "", "")
          or label_replace(ottla_controller_role and ottla_controller_known == 0, "current_state", "unattached", "", "")
          or label_replace((ottla_broker_state > bool 0) unless ottla_controller_role, "current_state", "observer", "",
          "")
      - record: kafka_server_raftmetrics_high_watermark
        expr: ottla_metadata_end_offset
      - record: kafka_server_raftmetrics_log_end_offset
        expr: ottla_metadata_end_offset
      - record: kafka_server_raftmetrics_append_records_rate
        expr: clamp_min(deriv(ottla_metadata_end_offset[2m]), 0) * ottla_active_controller
      - record: kafka_server_raftmetrics_fetch_records_rate
        expr: clamp_min(deriv(ottla_metadata_end_offset[2m]), 0) * (1 - ottla_active_controller)
      - record: kafka_server_raftmetrics_election_latency_max
        expr: >
          1000 * (clamp_min(ottla_quorum_election_duration_seconds_sum
          - ottla_quorum_election_duration_seconds_sum offset 2m, 0)
          or ottla_quorum_election_duration_seconds_sum or 0 * ottla_controller_known)
      - record: kafka_server_raftchannelmetrics_incoming_byte_total
        expr: sum without (api, side) (ottla_request_bytes_total{side="controllers"})
      - record: kafka_server_raftchannelmetrics_outgoing_byte_total
        expr: sum without (api, side) (ottla_response_bytes_total{side="controllers"})
      - record: kafka_server_raftchannelmetrics_request_total
        expr: sum without (api, side) (ottla_request_duration_seconds_count{side="controllers"})
      - record: kafka_server_raftchannelmetrics_response_total
        expr: sum without (api, side) (ottla_request_duration_seconds_count{side="controllers"})

  - name: kafka-names-ending-in-persec
    interval: 30s
    rules:
      - record: kafka_server_brokertopicmetrics_bytesinpersec
        expr: ottla_topic_bytes_in_total or ottla_bytes_in_total
      - record: kafka_server_brokertopicmetrics_bytesoutpersec
        expr: ottla_topic_bytes_out_total or ottla_bytes_out_total
      - record: kafka_server_brokertopicmetrics_messagesinpersec
        expr: ottla_topic_records_in_total or ottla_records_in_total
      - record: kafka_server_brokertopicmetrics_totalproducerequestspersec
        expr: ottla_topic_produces_total or ottla_produces_total
      - record: kafka_server_brokertopicmetrics_totalfetchrequestspersec
        expr: ottla_topic_fetches_total or ottla_fetches_total
      - record: kafka_server_brokertopicmetrics_failedproducerequestspersec
        expr: ottla_topic_failed_produces_total or 0 * ottla_topic_bytes_in_total or ottla_failed_produces_total
      - record: kafka_server_brokertopicmetrics_failedfetchrequestspersec
        expr: ottla_topic_failed_fetches_total or 0 * ottla_topic_bytes_in_total or ottla_failed_fetches_total
      # Ottla never converts records.
      - record: kafka_server_brokertopicmetrics_producemessageconversionspersec
        expr: 0 * ottla_broker_state
      - record: kafka_server_brokertopicmetrics_fetchmessageconversionspersec
        expr: 0 * ottla_broker_state
      - record: kafka_server_replicamanager_isrshrinkspersec
        expr: ottla_isr_shrinks_total and ottla_broker_state
      - record: kafka_server_replicamanager_isrexpandspersec
        expr: ottla_isr_expands_total and ottla_broker_state
      - record: kafka_controller_controllerstats_uncleanleaderelectionspersec
        expr: ottla_unclean_leader_elections_total and ottla_controller_role
      - record: kafka_server_fetchsessioncache_incrementalfetchsessionevictionspersec
        expr: ottla_fetch_session_evictions_total and ottla_broker_state
      - record: kafka_network_requestmetrics_requestspersec
        expr: >
          sum without (api, side) (label_replace(ottla_request_duration_seconds_count, "request", "$1", "api", "(.*)"))
          or ottla_response_duration_seconds_count{request=~"FetchConsumer|FetchFollower"}
      - record: kafka_network_requestmetrics_errorspersec
        expr: sum without (api) (label_replace(ottla_request_errors_total, "request", "$1", "api", "(.*)"))
      - record: kafka_server_socketservermetrics_connection_count
        expr: sum without (side) (ottla_connections)
      - record: kafka_server_socketservermetrics_connection_creation_rate
        expr: sum without (side) (rate(ottla_connections_opened_total[2m]))
      - record: kafka_server_socketservermetrics_connection_close_rate
        expr: sum without (side) (rate(ottla_connections_closed_total[2m]))
      - record: kafka_server_raft_metrics_current_epoch
        expr: ottla_quorum_epoch
      - record: kafka_server_raft_metrics_current_leader
        expr: ottla_quorum_leader
      - record: kafka_server_raft_metrics_current_vote
        expr: ottla_quorum_vote
      - record: kafka_server_raft_metrics_current_state
        expr: >
          label_replace(ottla_active_controller == 1, "current_state", "leader", "", "")
          or label_replace(ottla_controller_role and ottla_controller_known > ottla_active_controller,
          "current_state", "follower", "", "")
          or label_replace(ottla_controller_role and ottla_controller_known == 0, "current_state", "unattached", "", "")
          or label_replace((ottla_broker_state > bool 0) unless ottla_controller_role, "current_state", "observer", "",
          "")
      - record: kafka_server_raft_metrics_high_watermark
        expr: ottla_metadata_end_offset
      - record: kafka_server_raft_metrics_log_end_offset
        expr: ottla_metadata_end_offset
      - record: kafka_server_raft_metrics_append_records_rate
        expr: clamp_min(deriv(ottla_metadata_end_offset[2m]), 0) * ottla_active_controller
      - record: kafka_server_raft_metrics_fetch_records_rate
        expr: clamp_min(deriv(ottla_metadata_end_offset[2m]), 0) * (1 - ottla_active_controller)
      - record: kafka_server_raft_metrics_election_latency_max
        expr: >
          1000 * (clamp_min(ottla_quorum_election_duration_seconds_sum
          - ottla_quorum_election_duration_seconds_sum offset 2m, 0)
          or ottla_quorum_election_duration_seconds_sum or 0 * ottla_controller_known)
