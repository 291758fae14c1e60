# Alerts of a Waybill cluster, for Prometheus: copy this file, and name it under `rule_files`. They expect
# that the nodes are scraped by a job called `waybill`. docs/monitoring.md says what each metric means.
groups:
  - name: waybill
    rules:
      # ---- Needs attention now.
      - alert: WaybillNodeAway
        expr: up{job="waybill"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} is down or unreachable. Run: waybill cluster status"
      - alert: WaybillPartitionsWait
        expr: sum by (instance) (waybill_partitions_waiting) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} partitions led by {{ $labels.instance }} cannot confirm messages: too few replicas are available. Run: waybill cluster status"
      - alert: WaybillMessagesLost
        expr: sum by (instance) (waybill_alarms{name="messages-lost"}) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has a list of lost messages. Run: waybill alarms"
      - alert: WaybillBooksDiffer
        expr: sum by (instance) (increase(waybill_audits_total{verdict="differ"}[1h])) > 0
        labels:
          severity: critical
        annotations:
          summary: "An audit on {{ $labels.instance }} found a mismatch. Leave its data unchanged. Run: waybill audit"
      - alert: WaybillCriticalAlarm
        expr: sum by (instance, name) (waybill_alarms{level="critical"}) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.name }} is active on {{ $labels.instance }}. Run: waybill alarms"
      - alert: WaybillProducersRefused
        expr: sum by (code) (rate(waybill_requests_refused_total[5m])) > 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Publishes keep being refused: {{ $labels.code }}. Run: waybill alarms"

      # ---- Needs attention today.
      - alert: WaybillConfirmsSlow
        expr: histogram_quantile(0.99, sum by (le) (rate(waybill_confirm_duration_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The 99th percentile of the confirm latency exceeds 0.5 s. To tell a slow disk from a slow follower, see waybill_commit_duration_seconds"
      - alert: WaybillGroupLate
        expr: time() - min by (topic, group) (waybill_group_oldest_timestamp_seconds) > 900
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Group {{ $labels.group }} of {{ $labels.topic }} is {{ $value | humanizeDuration }} behind. Run: waybill group why {{ $labels.topic }} {{ $labels.group }}"
      - alert: WaybillDeadLetters
        expr: sum by (topic, group) (increase(waybill_dead_letters_total[15m])) > 10
        labels:
          severity: warning
        annotations:
          summary: "Messages of {{ $labels.topic }} are becoming dead letters. Run: waybill dlq list {{ $labels.topic }} --group {{ $labels.group }}"
      # A retry queue is neither late nor makes dead letters while its messages are forwarded. This tells when they are not.
      - alert: WaybillQueueNotForwarding
        expr: sum by (instance) (waybill_alarms{name="amqp-letters-waiting"}) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "A queue led by {{ $labels.instance }} cannot forward messages to its dead-letter exchange. Run: waybill alarms"
      - alert: WaybillTransactionUndecided
        expr: time() - min by (topic) (waybill_transactions_oldest_timestamp_seconds) > 300
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A prepared message of {{ $labels.topic }} has been undecided for {{ $value | humanizeDuration }}. Run: waybill transaction list {{ $labels.topic }}"
      - alert: WaybillUncleanRestart
        expr: sum by (instance) (waybill_alarms{name="unclean-restart"}) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has restarted without a clean stop. Run: waybill alarms"
      - alert: WaybillAtMinimum
        expr: sum by (instance) (waybill_partitions_at_minimum) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "One more failure would stop {{ $value }} partitions led by {{ $labels.instance }}. Run: waybill cluster status"
      - alert: WaybillDiskFullSoon
        expr: predict_linear(waybill_disk_free_bytes[6h], 86400) < waybill_disk_free_min_bytes
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "The disk of {{ $labels.instance }} will be full within a day, and publishes will then be refused. Run: waybill topic list"
      - alert: WaybillLimitNear
        expr: waybill_limit_used_ratio > 0.8
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.limit }} of {{ $labels.instance }} is at {{ $value | humanizePercentage }}. Run: waybill alarms"
      - alert: WaybillBooksUnchecked
        expr: time() - waybill_books_oldest_check_timestamp_seconds > 7200
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "A partition led by {{ $labels.instance }} has not been audited for {{ $value | humanizeDuration }}. Run: waybill alarms"
