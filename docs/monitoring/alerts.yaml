# When to wake somebody (severity page) and what can wait until morning (severity ticket). What to do then is in
# docs/ALERTS.md, under the name of the alert.
groups:
  - name: ottla
    rules:
      - alert: OttlaNodeDown
        expr: up{job="ottla"} == 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} is not responding to scrapes"
      - alert: OttlaNoController
        expr: max by (job) (ottla_controller_known) == 0
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "The controller quorum has no majority: metadata changes and leader elections are blocked"
      - alert: OttlaVoterDown
        expr: max by (job) (ottla_cluster_health{check="voters"} > 0)
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "A voter of the metadata quorum is down or lagging; `ottla cluster health` names it"
      - alert: OttlaPartitionsOffline
        expr: max by (job) (ottla_cluster_offline_partitions) > 0
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} partitions are offline: they have no leader and cannot be read or written"
      - alert: OttlaTooFewInSync
        expr: sum by (job) (ottla_under_min_isr_partitions) > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} partitions reject writes with acks=all: their ISR is below min.insync.replicas"
      - alert: OttlaDirectoryOffline
        expr: ottla_log_directory_offline == 1
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.directory }} on {{ $labels.instance }} has failed"
      - alert: OttlaDiskNearlyFull
        expr: ottla_log_directory_free_bytes / ottla_log_directory_size_bytes < 0.1
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.directory }} on {{ $labels.instance }} has {{ $value | humanizePercentage }} left"
      - alert: OttlaDiskFillsUp
        expr: predict_linear(ottla_log_directory_free_bytes[6h], 86400) < 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.directory }} on {{ $labels.instance }} will be full within a day"
      - alert: OttlaUnderReplicated
        expr: max by (job) (ottla_cluster_under_replicated_partitions) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} partitions are under-replicated"
      - alert: OttlaNotReady
        expr: ottla_ready == 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is running but not ready; see /health/ready for the reason"
      - alert: OttlaSyncsAreSlow
        expr: >
          histogram_quantile(0.99, sum by (instance, le) (rate(ottla_journal_sync_duration_seconds_bucket[5m]))) > 0.25
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The p99 of disk syncs is {{ $value | humanizeDuration }} on {{ $labels.instance }}: its disk is slow or busy"
      - alert: OttlaRequestsAreSlow
        expr: >
          histogram_quantile(0.99, sum by (job, instance, api, le) (
          rate(ottla_request_duration_seconds_bucket{side="clients",api=~"Produce|OffsetCommit|EndTxn|Metadata"}[5m]))) > 1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The p99 of {{ $labels.api }} requests is {{ $value | humanizeDuration }} on {{ $labels.instance }}"
      - alert: OttlaDiskIsSlow
        expr: ottla_log_directory_slow == 1
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "The disk of {{ $labels.directory }} on {{ $labels.instance }} has turned slow"
      - alert: OttlaDamageFound
        expr: >
          increase(ottla_storage_damaged_batches_total[1h]) + increase(ottla_storage_damaged_indexes_total[1h])
          + increase(ottla_storage_damaged_states_total[1h]) + increase(ottla_storage_unreadable_files_total[1h]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} found corrupt files: check its disk"
      - alert: OttlaCompactionFails
        expr: ottla_log_cleaner_uncleanable_partitions > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot compact {{ $value }} partition(s), so they keep growing"
      - alert: OttlaRemoteStoreFails
        expr: rate(ottla_remote_errors_total[2m]) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "Tiered storage on {{ $labels.instance }} keeps failing: {{ $labels.operation }}"
      - alert: OttlaUploadsStalled
        expr: ottla_remote_stalled_partitions > 0
        for: 20m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} does not upload {{ $value }} partition(s), so they fill the disks"
      - alert: OttlaRestorePointOld
        expr: ottla_backup_point_age_seconds > 900
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has seen no new restore point for {{ $value | humanizeDuration }}"
      - alert: OttlaMirrorLags
        expr: ottla_mirror_lag_seconds > 60
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "A mirror on {{ $labels.instance }} is {{ $value | humanizeDuration }} behind its source"
      - alert: OttlaMirrorIncomplete
        expr: ottla_mirror_stopped_partitions + ottla_mirror_missed_offsets + ottla_mirror_offsets_after_promotion + ottla_mirror_sync_problems > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "A mirror on {{ $labels.instance }} does not copy everything that its source has"
      - alert: OttlaBackupLags
        expr: ottla_backup_lag_seconds{source="copy"} > 900 or ottla_backup_lag_seconds{source="segments"} > 86400
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "The backup lacks records of {{ $labels.instance }} that are {{ $value | humanizeDuration }} old"
      - alert: OttlaRestorePointHeld
        expr: ottla_backup_held_points > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "The cluster of {{ $labels.instance }} has lost something that a restore point still has"
      - alert: OttlaRetentionPaused
        expr: ottla_remote_retention_paused > 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} applies no retention to tiered and compacted topics"
      - alert: OttlaBalancerBlocked
        expr: ottla_balancer_blocked > 0
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "The balancer cannot reach its goal {{ $labels.goal }}"
      - alert: OttlaCertificateEnds
        expr: (ottla_certificate_expiry_timestamp_seconds > 0) - time() < 14 * 86400
        labels: {severity: ticket}
        annotations:
          summary: "A certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
      - alert: OttlaGroupFallsBehind
        # It lasts through a move of the group's coordinator, when no node or a new one reports the lag.
        expr: >
          max by (job, group, topic) (last_over_time(ottla_group_lag_seconds{group!~".+[.]redrive([.][a-z-]+)?"}[90s])) > 600
          and max by (job, group, topic) (deriv(ottla_group_lag_seconds[10m])) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "Group {{ $labels.group }} is {{ $value | humanizeDuration }} behind in {{ $labels.topic }}, and its lag is growing"
      - alert: OttlaQueueLate
        expr: max by (job, group, topic) (ottla_share_late_seconds) >= 5
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "Group {{ $labels.group }} does not get records of {{ $labels.topic }} that are due"
      - alert: OttlaUncleanElection
        expr: sum by (job) (increase(ottla_unclean_leader_elections_total[15m])) > 0
        labels: {severity: page}
        annotations:
          summary: "A replica that was not in sync became leader: acknowledged records may be lost"
      - alert: OttlaBrokersFlap
        expr: sum by (job) (increase(ottla_broker_fencings_total[1h])) > 2.5
        labels: {severity: ticket}
        annotations:
          summary: "Brokers were fenced {{ $value | printf \"%.0f\" }} times within an hour without a controlled shutdown"
      - alert: OttlaProduceRejected
        expr: sum by (job, topic) (rate(ottla_topic_rejected_produces_total[5m])) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "Writes to {{ $labels.topic }} keep being rejected"
      - alert: OttlaLoginsFail
        expr: sum by (job, listener) (rate(ottla_authentication_failures_total[5m])) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "Logins on listener {{ $labels.listener }} keep failing"
      - alert: OttlaAccessDenied
        expr: sum by (job, resource) (rate(ottla_authorization_denials_total[5m])) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "Clients keep being denied access to a {{ $labels.resource }}"
      - alert: OttlaEventLoopStalls
        expr: sum by (job, instance) (increase(ottla_event_loop_stalls_total[5m])) > 2.5
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} repeatedly serves nothing for 100 ms or more"
      - alert: OttlaMemoryBudgetFull
        expr: avg_over_time(ottla_memory_used_bytes[5m]) / ottla_memory_limit_bytes > 0.8
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The {{ $labels.budget }} budget of {{ $labels.instance }} is full, so clients wait"
      - alert: OttlaConnectionLimitReached
        expr: increase(ottla_limit_reached_total{limit=~"max_connections|open_files|connections_per_ip"}[5m]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} delays or closes new connections: {{ $labels.limit }}"
