# When to wake somebody (severity page) and what can wait until morning (severity ticket). What to do then is in
# docs/ALERTS.md, under the name of the alert.
#
# The labels job, namespace and service identify a cluster, because the Helm chart gives every release job="ottla".
#
# A restart, or a move of a leader, a coordinator or the controller, must not end an alert or start its `for` again:
# - What can move to another node is aggregated by cluster, and has no label `instance`.
# - last_over_time bridges the time for which a node is away.
# - max_over_time bridges the time that a new process or leader needs to find the fault again.
# - `x >= 0 or ...` falls back on earlier values only while x is NaN, as it is without a controller.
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
        expr: max by (job, namespace, service) (ottla_controller_known) == 0
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "The controller quorum has no majority: metadata changes and leader elections are blocked"
      - alert: OttlaVoterDown
        expr: >
          (max by (job, namespace, service) (ottla_cluster_health{check="voters"}) >= 0
          or max by (job, namespace, service) (max_over_time(ottla_cluster_health{check="voters"}[2m]))) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "A voter of the metadata quorum is down or lagging; `ottla cluster health` names it"
      - alert: OttlaPartitionsOffline
        expr: >
          (max by (job, namespace, service) (ottla_cluster_offline_partitions) >= 0
          or max by (job, namespace, service) (max_over_time(ottla_cluster_offline_partitions[2m]))) > 0
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} partition(s) are offline: they have no leader and cannot be read or written"
      - alert: OttlaCoordinatorFailed
        expr: max by (job, namespace, service, state_log) (max_over_time(ottla_failed_coordinators[2m])) > 0
        labels: {severity: page}
        annotations:
          summary: "A coordinator cannot load its partition of {{ $labels.state_log }}; `ottla cluster health` names it"
      - alert: OttlaTooFewInSync
        expr: (max by (job, namespace, service) (ottla_cluster_under_min_isr_partitions) >= 0 or sum by (job, namespace, service) (ottla_under_min_isr_partitions)) > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $value }} partition(s) reject writes with acks=all: their ISR is below min.insync.replicas"
      - alert: OttlaDirectoryOffline
        expr: last_over_time(ottla_log_directory_offline[5m]) == 1
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.directory }} on {{ $labels.instance }} has failed"
      - alert: OttlaDiskNearlyFull
        expr: last_over_time(ottla_log_directory_free_bytes[5m]) / last_over_time(ottla_log_directory_size_bytes[5m]) < 0.1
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
        expr: >
          (max by (job, namespace, service) (ottla_cluster_under_replicated_partitions) >= 0
          or max by (job, namespace, service) (max_over_time(ottla_cluster_under_replicated_partitions[2m]))) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} partition(s) are under-replicated"
      - alert: OttlaNotReady
        expr: last_over_time(ottla_ready[5m]) == 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is running but not ready; see /health/ready for the reason"
      - alert: OttlaSyncsAreSlow
        expr: >
          histogram_quantile(0.99, sum by (job, namespace, service, instance, le) (rate(ottla_journal_sync_duration_seconds_bucket[5m]))) > 0.25
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "The p99 of disk syncs is {{ $value | humanizeDuration }} on {{ $labels.instance }}: its disk is slow or busy"
      - alert: OttlaRequestsAreSlow
        expr: >
          histogram_quantile(0.99, sum by (job, namespace, service, instance, api, le) (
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
        # A node can find damage before its first scrape, and then no counter is seen to increase.
        expr: >
          increase(ottla_storage_damaged_batches_total[1h]) + increase(ottla_storage_damaged_indexes_total[1h])
          + increase(ottla_storage_damaged_states_total[1h]) + increase(ottla_storage_unreadable_files_total[1h]) > 0
          or (ottla_storage_damaged_batches_total + ottla_storage_damaged_indexes_total + ottla_storage_damaged_states_total
          + ottla_storage_unreadable_files_total > 0 and time() - process_start_time_seconds < 3600)
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} found corrupt files: check its disk"
      - alert: OttlaCompactionFails
        expr: max_over_time(ottla_log_cleaner_uncleanable_partitions[5m]) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot compact {{ $value }} partition(s), so they keep growing"
      - alert: OttlaRemoteStoreFails
        expr: sum by (job, namespace, service, operation) (rate(ottla_remote_errors_total[2m])) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "Tiered storage keeps failing: {{ $labels.operation }}"
      - alert: OttlaUploadsStalled
        # A new leader waits ten minutes before it calls an upload stalled.
        expr: >
          max by (job, namespace, service) (max_over_time(ottla_remote_stalled_partitions[15m])) > 0
          and max by (job, namespace, service) (max_over_time(ottla_remote_pending_upload_segments[2m])) > 0
        for: 20m
        labels: {severity: ticket}
        annotations:
          summary: "A broker does not upload {{ $value }} partition(s), so they fill the disks"
      - alert: OttlaRestorePointOld
        # A node that starts while the store is away knows no point, and counts from its start.
        expr: >
          last_over_time(ottla_backup_point_age_seconds[5m]) > 900
          or (max_over_time(ottla_backup_point_age_seconds[20m]) > 900 and ottla_backup_points == 0)
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has seen no new restore point for {{ $value | humanizeDuration }}"
      - alert: OttlaMirrorLags
        # A new leader counts from 0.
        expr: >
          max by (job, namespace, service) (max_over_time(ottla_mirror_lag_seconds[5m])) > 60
          and max by (job, namespace, service) (max_over_time(ottla_mirror_lag_seconds[2m])) > 5
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "A mirror is {{ $value | humanizeDuration }} behind its source"
      - alert: OttlaMirrorIncomplete
        expr: >
          max by (job, namespace, service) (max_over_time(ottla_mirror_stopped_partitions[2m]) + max_over_time(ottla_mirror_missed_offsets[2m])
          + max_over_time(ottla_mirror_offsets_after_promotion[2m]) + max_over_time(ottla_mirror_sync_problems[2m])) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "A mirror does not copy everything that its source has"
      - alert: OttlaBackupLags
        # A node reports 0 until it has listed the store. After an hour of that, OttlaRestorePointOld has taken over.
        expr: >
          max by (job, namespace, service, source) (max_over_time(ottla_backup_lag_seconds{source="copy"}[2m]) > 900
          or max_over_time(ottla_backup_lag_seconds{source="segments"}[2m]) > 86400
          or ((max_over_time(ottla_backup_lag_seconds{source="copy"}[1h]) > 900
          or max_over_time(ottla_backup_lag_seconds{source="segments"}[1h]) > 86400)
          and ignoring (source) last_over_time(ottla_backup_points[5m]) == 0))
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "The backup lacks records that are {{ $value | humanizeDuration }} old"
      - alert: OttlaRestorePointHeld
        expr: >
          max by (job, namespace, service) (last_over_time(ottla_backup_held_points[5m]) > 0
          or (max_over_time(ottla_backup_held_points[1h]) and ottla_backup_points == 0)) > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "The cluster has lost something that a restore point still has"
      - alert: OttlaRetentionPaused
        expr: max by (job, namespace, service) (max_over_time(ottla_remote_retention_paused[2m])) > 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "No retention is applied to tiered and compacted topics"
      - alert: OttlaBalancerBlocked
        # A new controller waits for ottla.balancer.repair.delay.ms, 15 minutes by default, before it tries a repair.
        expr: >
          max by (job, namespace, service, goal) (max_over_time(ottla_balancer_blocked[2m])) > 0
          or (max by (job, namespace, service, goal) (max_over_time(ottla_balancer_blocked{goal="repair"}[20m])) > 0
          and on (job, namespace, service) max by (job, namespace, service) (ottla_cluster_under_replicated_partitions) > 0)
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: "The balancer cannot reach its goal {{ $labels.goal }}"
      - alert: OttlaCertificateEnds
        # The last line is for nodes of 0.5.0 and earlier, which report no lifetime.
        expr: >
          (last_over_time(ottla_certificate_expiry_timestamp_seconds[5m]) > 0) - time()
          < (clamp_max(last_over_time(ottla_certificate_lifetime_seconds[5m]) / 10, 14 * 86400)
          or last_over_time(ottla_certificate_expiry_timestamp_seconds[5m]) * 0 + 14 * 86400)
        labels: {severity: ticket}
        annotations:
          summary: "A certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
      - alert: OttlaCertificateInvalid
        expr: last_over_time(ottla_certificate_invalid{listener!=""}[5m]) == 1
        labels: {severity: page}
        annotations:
          summary: "Listener {{ $labels.listener }} of {{ $labels.instance }} has no valid certificate: new connections fail"
      - alert: OttlaCertificateNotReloaded
        expr: last_over_time(ottla_certificate_reload_failed[5m]) == 1
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has not taken a changed key store, trust store or CRL; its log says why"
      - alert: OttlaGroupFallsBehind
        # The last two lines keep it firing while a new coordinator cannot be sure of the lag.
        expr: >
          max by (job, namespace, service, group, topic) (max_over_time(ottla_group_lag_seconds{group!~".+[.]redrive([.][a-z-]+)?"}[2m])
          or max_over_time(ottla_group_lag_min_seconds{group!~".+[.]redrive([.][a-z-]+)?"}[2m])) > 600
          and max by (job, namespace, service, group, topic) (deriv(ottla_group_lag_seconds[10m]) or deriv(ottla_group_lag_min_seconds[10m])) > 0
          or max by (job, namespace, service, group, topic) (max_over_time(ottla_group_lag_min_seconds[2m]))
          and on (job, namespace, service, group, topic) ALERTS{alertname="OttlaGroupFallsBehind", alertstate="firing"}
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "Group {{ $labels.group }} is at least {{ $value | humanizeDuration }} behind in {{ $labels.topic }}, and its lag is growing"
      - alert: OttlaQueueLate
        expr: max by (job, namespace, service, group, topic) (max_over_time(ottla_share_late_seconds[1m])) >= 5
        for: 3m
        labels: {severity: ticket}
        annotations:
          summary: "Group {{ $labels.group }} does not get records of {{ $labels.topic }} that are due"
      - alert: OttlaUncleanElection
        expr: >
          sum by (job, namespace, service) (increase(ottla_unclean_leader_elections_total[15m]) > 0
          or (ottla_unclean_leader_elections_total and time() - process_start_time_seconds < 900)) > 0
        labels: {severity: page}
        annotations:
          summary: "A replica that was not in sync became leader: acknowledged records may be lost"
      - alert: OttlaBrokersFlap
        expr: sum by (job, namespace, service) (increase(ottla_broker_fencings_total[1h])) > 2.5
        labels: {severity: ticket}
        annotations:
          summary: "Brokers were fenced {{ $value | printf \"%.0f\" }} times within an hour without a controlled shutdown"
      - alert: OttlaProduceRejected
        expr: sum by (job, namespace, service, topic) (rate(ottla_topic_rejected_produces_total[5m])) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "Writes to {{ $labels.topic }} keep being rejected"
      - alert: OttlaLoginsFail
        expr: sum by (job, namespace, service, listener) (rate(ottla_authentication_failures_total[5m])) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "Logins on listener {{ $labels.listener }} keep failing"
      - alert: OttlaAccessDenied
        expr: sum by (job, namespace, service, resource) (rate(ottla_authorization_denials_total[5m])) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "Clients keep being denied access to a {{ $labels.resource }}"
      - alert: OttlaEventLoopStalls
        expr: sum by (job, namespace, service, instance) (increase(ottla_event_loop_stalls_total[5m])) > 2.5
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
