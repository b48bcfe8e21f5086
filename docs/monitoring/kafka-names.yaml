# Recording rules that give Ottla's metrics the names which the Prometheus JMX exporter gives Kafka's. They read only
# Ottla's series, so they add nothing for the Kafka nodes of a mixed cluster. docs/ALERTS.md lists the differences.
# The exporter's configurations spell some names in two ways. Delete the one of the last two groups that you do not use.
groups:
  - name: kafka-names
    rules:
      - record: kafka_controller_kafkacontroller_activecontrollercount
        expr: ottla_active_controller
      # Every Ottla node knows these counts. Only the active controller reports them here, so that a sum is right.
      - record: kafka_controller_kafkacontroller_offlinepartitionscount
        expr: (ottla_cluster_offline_partitions and ottla_active_controller == 1) or ottla_active_controller * 0
      - record: kafka_controller_kafkacontroller_activebrokercount
        expr: (ottla_cluster_live_brokers and ottla_active_controller == 1) or ottla_active_controller * 0
      - record: kafka_controller_kafkacontroller_fencedbrokercount
        expr: >
          (ottla_cluster_brokers - ottla_cluster_live_brokers and ottla_active_controller == 1)
          or ottla_active_controller * 0
      - record: kafka_controller_kafkacontroller_globaltopiccount
        expr: (ottla_cluster_topics and ottla_active_controller == 1) or ottla_active_controller * 0
      - record: kafka_controller_kafkacontroller_globalpartitioncount
        expr: (ottla_cluster_partitions and ottla_active_controller == 1) or ottla_active_controller * 0
      - record: kafka_controller_kafkacontroller_preferredreplicaimbalancecount
        expr: ottla_non_preferred_leaders

      # 2 is RECOVERY, and 3 is RUNNING.
      - record: kafka_server_kafkaserver_brokerstate
        expr: 2 + ottla_ready
      - record: kafka_server_replicamanager_leadercount
        expr: ottla_leaders
      - record: kafka_server_replicamanager_partitioncount
        expr: ottla_leaders + ottla_followers
      - record: kafka_server_replicamanager_underreplicatedpartitions
        expr: ottla_under_replicated_partitions
      - record: kafka_server_replicamanager_underminisrpartitioncount
        expr: ottla_under_min_isr_partitions
      - record: kafka_server_replicamanager_atminisrpartitioncount
        expr: ottla_at_min_isr_partitions
      - record: kafka_cluster_partition_underreplicated
        expr: ottla_under_replicated_partitions
      - record: kafka_cluster_partition_underminisr
        expr: ottla_under_min_isr_partitions
      - record: kafka_cluster_partition_atminisr
        expr: ottla_at_min_isr_partitions
      - record: kafka_server_replicafetchermanager_maxlag
        labels: {clientId: Replica}
        expr: max without (follower) (ottla_replica_lag_records)

      - record: kafka_log_logmanager_offlinelogdirectorycount
        expr: sum without (directory) (ottla_log_directory_offline)
      - record: kafka_log_log_size
        expr: >
          ottla_partition_size_bytes or (ottla_topic_size_bytes unless ignoring (partition) ottla_partition_size_bytes)
      - record: kafka_log_log_logstartoffset
        expr: ottla_partition_log_start_offset
      - record: kafka_log_log_logendoffset
        expr: ottla_partition_log_end_offset

      # A shard is both a network thread and a request handler.
      - record: kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent
        expr: 1 - avg without (shard) (rate(ottla_event_loop_busy_seconds_total{shard!="control"}[2m]))
      - record: kafka_network_socketserver_networkprocessoravgidle_percent
        expr: 1 - avg without (shard) (rate(ottla_event_loop_busy_seconds_total{shard!="control"}[2m]))
      - record: kafka_network_socketserver_networkprocessoravgidlepercent
        expr: 1 - avg without (shard) (rate(ottla_event_loop_busy_seconds_total{shard!="control"}[2m]))
      - record: kafka_network_requestmetrics_totaltimems
        labels: {quantile: "0.50"}
        expr: >
          1000 * histogram_quantile(0.5, sum without (api, side) (label_replace(
          rate(ottla_request_duration_seconds_bucket[2m]), "request", "$1", "api", "(.*)"))) > 0
      - record: kafka_network_requestmetrics_totaltimems
        labels: {quantile: "0.95"}
        expr: >
          1000 * histogram_quantile(0.95, sum without (api, side) (label_replace(
          rate(ottla_request_duration_seconds_bucket[2m]), "request", "$1", "api", "(.*)"))) > 0
      - record: kafka_network_requestmetrics_totaltimems
        labels: {quantile: "0.99"}
        expr: >
          1000 * histogram_quantile(0.99, sum without (api, side) (label_replace(
          rate(ottla_request_duration_seconds_bucket[2m]), "request", "$1", "api", "(.*)"))) > 0

  - name: kafka-names-ending-in-total
    rules:
      - record: kafka_server_brokertopicmetrics_bytesin_total
        expr: ottla_topic_bytes_in_total or sum without (topic) (ottla_topic_bytes_in_total)
      - record: kafka_server_brokertopicmetrics_bytesout_total
        expr: ottla_topic_bytes_out_total or sum without (topic) (ottla_topic_bytes_out_total)
      - record: kafka_server_brokertopicmetrics_messagesin_total
        expr: ottla_topic_records_in_total or sum without (topic) (ottla_topic_records_in_total)
      - record: kafka_server_brokertopicmetrics_failedproducerequests_total
        expr: ottla_topic_rejected_produces_total or ottla_topic_bytes_in_total * 0
      - record: kafka_server_brokertopicmetrics_failedfetchrequests_total
        expr: ottla_topic_rejected_fetches_total or ottla_topic_bytes_out_total * 0
      - record: kafka_server_brokertopicmetrics_totalproducerequests_total
        expr: sum without (api, side) (ottla_request_duration_seconds_count{api="Produce"})
      - record: kafka_server_brokertopicmetrics_totalfetchrequests_total
        expr: sum without (api, side) (ottla_request_duration_seconds_count{api="Fetch",side="clients"})
      - record: kafka_server_replicamanager_isrshrinks_total
        expr: ottla_isr_shrinks_total
      - record: kafka_server_replicamanager_isrexpands_total
        expr: ottla_isr_expands_total
      - record: kafka_controller_controllerstats_uncleanleaderelections_total
        expr: ottla_unclean_leader_elections_total
      - record: kafka_network_requestmetrics_requests_total
        expr: >
          sum without (api, side) (label_replace(ottla_request_duration_seconds_count, "request", "$1", "api", "(.*)"))
      - record: kafka_network_requestmetrics_errors_total
        expr: sum without (api) (label_replace(ottla_request_errors_total, "request", "$1", "api", "(.*)"))
      - record: kafka_server_raftmetrics_current_epoch
        expr: ottla_quorum_epoch
      - record: kafka_server_raftmetrics_high_watermark
        expr: ottla_metadata_end_offset
      - record: kafka_server_socket_server_metrics_connection_count
        expr: sum without (side) (ottla_connections)

  - name: kafka-names-ending-in-persec
    rules:
      - record: kafka_server_brokertopicmetrics_bytesinpersec
        expr: ottla_topic_bytes_in_total or sum without (topic) (ottla_topic_bytes_in_total)
      - record: kafka_server_brokertopicmetrics_bytesoutpersec
        expr: ottla_topic_bytes_out_total or sum without (topic) (ottla_topic_bytes_out_total)
      - record: kafka_server_brokertopicmetrics_messagesinpersec
        expr: ottla_topic_records_in_total or sum without (topic) (ottla_topic_records_in_total)
      - record: kafka_server_brokertopicmetrics_failedproducerequestspersec
        expr: ottla_topic_rejected_produces_total or ottla_topic_bytes_in_total * 0
      - record: kafka_server_brokertopicmetrics_failedfetchrequestspersec
        expr: ottla_topic_rejected_fetches_total or ottla_topic_bytes_out_total * 0
      - record: kafka_server_brokertopicmetrics_totalproducerequestspersec
        expr: sum without (api, side) (ottla_request_duration_seconds_count{api="Produce"})
      - record: kafka_server_brokertopicmetrics_totalfetchrequestspersec
        expr: sum without (api, side) (ottla_request_duration_seconds_count{api="Fetch",side="clients"})
      - record: kafka_server_replicamanager_isrshrinkspersec
        expr: ottla_isr_shrinks_total
      - record: kafka_server_replicamanager_isrexpandspersec
        expr: ottla_isr_expands_total
      - record: kafka_controller_controllerstats_uncleanleaderelectionspersec
        expr: ottla_unclean_leader_elections_total
      - record: kafka_network_requestmetrics_requestspersec
        expr: >
          sum without (api, side) (label_replace(ottla_request_duration_seconds_count, "request", "$1", "api", "(.*)"))
      - record: kafka_network_requestmetrics_errorspersec
        expr: sum without (api) (label_replace(ottla_request_errors_total, "request", "$1", "api", "(.*)"))
      - record: kafka_server_raft_metrics_current_epoch
        expr: ottla_quorum_epoch
      - record: kafka_server_raft_metrics_high_watermark
        expr: ottla_metadata_end_offset
      - record: kafka_server_socketservermetrics_connection_count
        expr: sum without (side) (ottla_connections)
