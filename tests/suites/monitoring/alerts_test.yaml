# A bad night, minute by minute: which alerts of docs/monitoring/alerts.yaml it rings.
rule_files:
  - ../../../docs/monitoring/alerts.yaml
evaluation_interval: 30s
tests:
  - name: a node dies, and its partitions find other leaders
    interval: 30s
    input_series:
      - series: 'up{job="ottla", instance="a"}'
        values: "1 1 0x40"
      - series: 'ottla_cluster_offline_partitions{job="ottla", instance="b"}'
        values: "0x42"
      - series: 'ottla_cluster_under_replicated_partitions{job="ottla", instance="b"}'
        values: "0 0 7x40"
    alert_rule_test:
      - eval_time: 2m
        alertname: OttlaNodeDown
        exp_alerts: []
      - eval_time: 4m
        alertname: OttlaNodeDown
        exp_alerts:
          - exp_labels: {job: ottla, instance: a, severity: page}
            exp_annotations: {summary: "a is not responding to scrapes"}
      - eval_time: 4m
        alertname: OttlaPartitionsOffline
        exp_alerts: []
      - eval_time: 4m
        alertname: OttlaUnderReplicated
        exp_alerts: []
      - eval_time: 18m
        alertname: OttlaUnderReplicated
        exp_alerts:
          - exp_labels: {job: ottla, severity: ticket}
            exp_annotations: {summary: "7 partition(s) are under-replicated"}

  - name: a group that stands still rings, one that catches up does not
    interval: 1m
    input_series:
      - series: 'ottla_group_lag_seconds{job="ottla", instance="a", group="stuck", topic="t"}'
        values: "0+60x60"
      - series: 'ottla_group_lag_seconds{job="ottla", instance="a", group="busy", topic="t"}'
        values: "6000-60x60"
      - series: 'ottla_group_lag_seconds{job="ottla", instance="a", group="pay.redrive.expired", topic="t"}'
        values: "0+60x60"
    alert_rule_test:
      - eval_time: 30m
        alertname: OttlaGroupFallsBehind
        exp_alerts:
          - exp_labels: {job: ottla, group: stuck, topic: t, severity: ticket}
            exp_annotations: {summary: "Group stuck is at least 30m 0s behind in t, and its lag is growing"}

  - name: a group that is behind stays so when its coordinator moves
    interval: 1m
    input_series:
      - series: 'ottla_group_lag_seconds{job="ottla", instance="a", group="stuck", topic="t"}'
        values: "0+60x29 stale"
      - series: 'ottla_group_lag_seconds{job="ottla", instance="b", group="stuck", topic="t"}'
        values: "_x31 1860+60x10"
    alert_rule_test:
      - eval_time: 32m
        alertname: OttlaGroupFallsBehind
        exp_alerts:
          - exp_labels: {job: ottla, group: stuck, topic: t, severity: ticket}
            exp_annotations: {summary: "Group stuck is at least 32m 0s behind in t, and its lag is growing"}

  - name: a disk that fills up is told a day before, and at a tenth
    interval: 5m
    input_series:
      - series: 'ottla_log_directory_free_bytes{job="ottla", instance="a", directory="/data"}'
        values: "1000-5x200"
      - series: 'ottla_log_directory_size_bytes{job="ottla", instance="a", directory="/data"}'
        values: "1000x200"
    alert_rule_test:
      - eval_time: 3h
        alertname: OttlaDiskFillsUp
        exp_alerts:
          - exp_labels: {job: ottla, instance: a, directory: /data, severity: ticket}
            exp_annotations: {summary: "/data on a will be full within a day"}
      - eval_time: 3h
        alertname: OttlaDiskNearlyFull
        exp_alerts: []
      - eval_time: 16h
        alertname: OttlaDiskNearlyFull
        exp_alerts:
          - exp_labels: {job: ottla, instance: a, directory: /data, severity: page}
            exp_annotations: {summary: "/data on a has 4% left"}
  - interval: 1m
    input_series:
      - series: 'ottla_remote_errors_total{instance="a",operation="upload"}'
        values: '0 1 1 1 1 1 2+5x40'
      - series: 'ottla_remote_stalled_partitions{instance="a"}'
        values: '0x15 3x30'
      - series: 'ottla_remote_pending_upload_segments{instance="a"}'
        values: '9x46'
    alert_rule_test:
      - eval_time: 13m
        alertname: OttlaRemoteStoreFails
        exp_alerts: []
      - eval_time: 17m
        alertname: OttlaRemoteStoreFails
        exp_alerts:
          - exp_labels: {severity: ticket, operation: upload}
            exp_annotations: {summary: "Tiered storage keeps failing: upload"}
      - eval_time: 40m
        alertname: OttlaUploadsStalled
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations: {summary: "A broker does not upload 3 partition(s), so they fill the disks"}
  - interval: 1m
    input_series:
      - series: 'ottla_backup_point_age_seconds{instance="a"}'
        values: '3600x70'
      - series: 'ottla_backup_lag_seconds{instance="a",source="copy"}'
        values: '3600x70'
      - series: 'ottla_backup_held_points{instance="a"}'
        values: '1x70'
      - series: 'ottla_remote_retention_paused{instance="a"}'
        values: '1x70'
      - series: 'ottla_backup_lag_seconds{instance="a",source="segments"}'
        values: '3600x70'
    alert_rule_test:
      - eval_time: 65m
        alertname: OttlaRestorePointOld
        exp_alerts:
          - exp_labels: {severity: ticket, instance: a}
            exp_annotations: {summary: "a has seen no new restore point for 1h 0m 0s"}
      - eval_time: 65m
        alertname: OttlaBackupLags
        exp_alerts:
          - exp_labels: {severity: ticket, source: copy}
            exp_annotations: {summary: "The backup lacks records that are 1h 0m 0s old"}
      - eval_time: 65m
        alertname: OttlaRestorePointHeld
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations: {summary: "The cluster has lost something that a restore point still has"}
      - eval_time: 65m
        alertname: OttlaRetentionPaused
        exp_alerts:
          - exp_labels: {severity: ticket}
            exp_annotations: {summary: "No retention is applied to tiered and compacted topics"}
  - interval: 1m
    input_series:
      - series: 'ottla_balancer_blocked{instance="a",goal="repair"}'
        values: '1x40'
    alert_rule_test:
      - eval_time: 31m
        alertname: OttlaBalancerBlocked
        exp_alerts:
          - exp_labels: {severity: ticket, goal: repair}
            exp_annotations: {summary: "The balancer cannot reach its goal repair"}

  - name: a healthy cluster under the same job hides no alert of another
    interval: 30s
    input_series:
      - series: 'ottla_controller_known{job="ottla", namespace="shop", service="east", instance="a"}'
        values: "0x10"
      - series: 'ottla_controller_known{job="ottla", namespace="shop", service="west", instance="b"}'
        values: "1x10"
      - series: 'ottla_controller_known{job="ottla", namespace="test", service="east", instance="c"}'
        values: "1x10"
    alert_rule_test:
      - eval_time: 2m
        alertname: OttlaNoController
        exp_alerts:
          - exp_labels: {job: ottla, namespace: shop, service: east, severity: page}
            exp_annotations:
              summary: "The controller quorum has no majority: metadata changes and leader elections are blocked"
