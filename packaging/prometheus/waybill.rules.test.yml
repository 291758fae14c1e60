# promtool test rules waybill.rules.test.yml: each alert comes when it should, and not before.
rule_files:
  - waybill.rules.yml
evaluation_interval: 1m
tests:
  - name: A cluster that is well has no alerts.
    interval: 1m
    input_series:
      - series: up{job="waybill", instance="depot-1"}
        values: 1x240
      - series: waybill_partitions_waiting{instance="depot-1"}
        values: 0x240
      - series: waybill_audits_total{instance="depot-1", verdict="balance"}
        values: 0+1x240
      - series: waybill_audits_total{instance="depot-1", verdict="differ"}
        values: 0x240
      - series: waybill_alarms{instance="depot-1", name="limit-near", level="warning"}
        values: 1x240
      - series: waybill_requests_refused_total{instance="depot-1", code="not_leader"}
        values: 0+1x240
      - series: waybill_confirm_duration_seconds_bucket{instance="depot-1", le="0.004"}
        values: 0+1000x240
      - series: waybill_confirm_duration_seconds_bucket{instance="depot-1", le="+Inf"}
        values: 0+1000x240
      - series: waybill_group_oldest_timestamp_seconds{instance="depot-1", topic="orders", group="billing"}
        values: 0+60x240
      - series: waybill_dead_letters_total{instance="depot-1", topic="orders", group="billing", why="nack"}
        values: 5x240
      - series: waybill_transactions_oldest_timestamp_seconds{instance="depot-1", topic="orders"}
        values: 0+60x240
      - series: waybill_partitions_at_minimum{instance="depot-1"}
        values: 0x240
      - series: waybill_disk_free_bytes{instance="depot-1"}
        values: 100000000000x240
      - series: waybill_disk_free_min_bytes{instance="depot-1"}
        values: 1073741824x240
      - series: waybill_limit_used_ratio{instance="depot-1", limit="net.connections-max"}
        values: 0.5x240
      - series: waybill_books_oldest_check_timestamp_seconds{instance="depot-1"}
        values: 0+60x240
    alert_rule_test:
      - &none {eval_time: 4h, alertname: WaybillNodeAway}
      - {<<: *none, alertname: WaybillPartitionsWait}
      - {<<: *none, alertname: WaybillMessagesLost}
      - {<<: *none, alertname: WaybillBooksDiffer}
      - {<<: *none, alertname: WaybillCriticalAlarm}
      - {<<: *none, alertname: WaybillProducersRefused}
      - {<<: *none, alertname: WaybillConfirmsSlow}
      - {<<: *none, alertname: WaybillGroupLate}
      - {<<: *none, alertname: WaybillDeadLetters}
      - {<<: *none, alertname: WaybillTransactionUndecided}
      - {<<: *none, alertname: WaybillQueueNotForwarding}
      - {<<: *none, alertname: WaybillUncleanRestart}
      - {<<: *none, alertname: WaybillAtMinimum}
      - {<<: *none, alertname: WaybillDiskFullSoon}
      - {<<: *none, alertname: WaybillLimitNear}
      - {<<: *none, alertname: WaybillBooksUnchecked}

  - name: What needs somebody now is told within a minute or two.
    interval: 1m
    input_series:
      - series: up{job="waybill", instance="depot-3"}
        values: 1x4 0x20
      - series: waybill_partitions_waiting{instance="depot-1"}
        values: 0x4 2x20
      - series: waybill_alarms{instance="depot-1", name="messages-lost", level="critical"}
        values: _x4 1x20
      - series: waybill_audits_total{instance="depot-1", verdict="differ"}
        values: 0x4 1x20
      - series: waybill_requests_refused_total{instance="depot-1", code="disk_full"}
        values: 0+600x25
    alert_rule_test:
      - {eval_time: 4m, alertname: WaybillNodeAway}
      - eval_time: 7m
        alertname: WaybillNodeAway
        exp_alerts:
          - exp_labels: {severity: critical, job: waybill, instance: depot-3}
            exp_annotations:
              summary: "depot-3 is down or unreachable. Run: waybill cluster status"
      - eval_time: 7m
        alertname: WaybillPartitionsWait
        exp_alerts:
          - exp_labels: {severity: critical, instance: depot-1}
            exp_annotations:
              summary: "2 partitions led by depot-1 cannot confirm messages: too few replicas are available. Run: waybill cluster status"
      - eval_time: 7m
        alertname: WaybillMessagesLost
        exp_alerts:
          - exp_labels: {severity: critical, instance: depot-1}
            exp_annotations:
              summary: "depot-1 has a list of lost messages. Run: waybill alarms"
      - eval_time: 7m
        alertname: WaybillCriticalAlarm
        exp_alerts:
          - exp_labels: {severity: critical, instance: depot-1, name: messages-lost}
            exp_annotations:
              summary: "messages-lost is active on depot-1. Run: waybill alarms"
      - eval_time: 7m
        alertname: WaybillBooksDiffer
        exp_alerts:
          - exp_labels: {severity: critical, instance: depot-1}
            exp_annotations:
              summary: "An audit on depot-1 found a mismatch. Leave its data unchanged. Run: waybill audit"
      - eval_time: 15m
        alertname: WaybillProducersRefused
        exp_alerts:
          - exp_labels: {severity: critical, code: disk_full}
            exp_annotations:
              summary: "Publishes keep being refused: disk_full. Run: waybill alarms"

  - name: What needs somebody today is told when it lasts.
    interval: 1m
    input_series:
      - series: waybill_confirm_duration_seconds_bucket{instance="depot-1", le="0.512"}
        values: 0+900x240
      - series: waybill_confirm_duration_seconds_bucket{instance="depot-1", le="1.0"}
        values: 0+1000x240
      - series: waybill_confirm_duration_seconds_bucket{instance="depot-1", le="+Inf"}
        values: 0+1000x240
      # Two nodes lead partitions of the topic: the older message counts.
      - series: waybill_group_oldest_timestamp_seconds{instance="depot-1", topic="orders", group="billing"}
        values: 0x240
      - series: waybill_group_oldest_timestamp_seconds{instance="depot-2", topic="orders", group="billing"}
        values: 0+60x240
      - series: waybill_dead_letters_total{instance="depot-1", topic="orders", group="billing", why="nack"}
        values: 0+1x240
      - series: waybill_transactions_oldest_timestamp_seconds{instance="depot-1", topic="orders"}
        values: 0x240
      - series: waybill_transactions_oldest_timestamp_seconds{instance="depot-2", topic="orders"}
        values: 0+60x240
      - series: waybill_partitions_at_minimum{instance="depot-1"}
        values: 3x240
      - series: waybill_disk_free_bytes{instance="depot-1"}
        values: 100000000000-100000000x240
      - series: waybill_disk_free_min_bytes{instance="depot-1"}
        values: 1073741824x240
      - series: waybill_limit_used_ratio{instance="depot-1", limit="net.connections-max"}
        values: 0.9x240
      - series: waybill_books_oldest_check_timestamp_seconds{instance="depot-1"}
        values: 0x240
    alert_rule_test:
      - eval_time: 20m
        alertname: WaybillConfirmsSlow
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "The 99th percentile of the confirm latency exceeds 0.5 s. To tell a slow disk from a slow follower, see waybill_commit_duration_seconds"
      - {eval_time: 15m, alertname: WaybillGroupLate}
      - eval_time: 30m
        alertname: WaybillGroupLate
        exp_alerts:
          - exp_labels: {severity: warning, topic: orders, group: billing}
            exp_annotations:
              summary: "Group billing of orders is 30m 0s behind. Run: waybill group why orders billing"
      - eval_time: 30m
        alertname: WaybillDeadLetters
        exp_alerts:
          - exp_labels: {severity: warning, topic: orders, group: billing}
            exp_annotations:
              summary: "Messages of orders are becoming dead letters. Run: waybill dlq list orders --group billing"
      - {eval_time: 10m, alertname: WaybillTransactionUndecided}
      - eval_time: 15m
        alertname: WaybillTransactionUndecided
        exp_alerts:
          - exp_labels: {severity: warning, topic: orders}
            exp_annotations:
              summary: "A prepared message of orders has been undecided for 15m 0s. Run: waybill transaction list orders"
      - eval_time: 15m
        alertname: WaybillAtMinimum
        exp_alerts:
          - exp_labels: {severity: warning, instance: depot-1}
            exp_annotations:
              summary: "One more failure would stop 3 partitions led by depot-1. Run: waybill cluster status"
      - eval_time: 2h
        alertname: WaybillDiskFullSoon
        exp_alerts:
          - exp_labels: {severity: warning, instance: depot-1}
            exp_annotations:
              summary: "The disk of depot-1 will be full within a day, and publishes will then be refused. Run: waybill topic list"
      - eval_time: 20m
        alertname: WaybillLimitNear
        exp_alerts:
          - exp_labels: {severity: warning, instance: depot-1, limit: net.connections-max}
            exp_annotations:
              summary: "net.connections-max of depot-1 is at 90%. Run: waybill alarms"
      - eval_time: 3h
        alertname: WaybillBooksUnchecked
        exp_alerts:
          - exp_labels: {severity: warning, instance: depot-1}
            exp_annotations:
              summary: "A partition led by depot-1 has not been audited for 3h 0m 0s. Run: waybill alarms"

  - name: A queue that cannot forward is told when it lasts, and an unclean restart at once.
    interval: 1m
    input_series:
      - series: waybill_alarms{instance="depot-1", name="amqp-letters-waiting", level="notice"}
        values: 1x30
      - series: waybill_alarms{instance="depot-3", name="unclean-restart", level="notice"}
        values: 1x30
    alert_rule_test:
      - {eval_time: 10m, alertname: WaybillQueueNotForwarding}
      - eval_time: 20m
        alertname: WaybillQueueNotForwarding
        exp_alerts:
          - exp_labels: {severity: warning, instance: depot-1}
            exp_annotations:
              summary: "A queue led by depot-1 cannot forward messages to its dead-letter exchange. Run: waybill alarms"
      - eval_time: 1m
        alertname: WaybillUncleanRestart
        exp_alerts:
          - exp_labels: {severity: warning, instance: depot-3}
            exp_annotations:
              summary: "depot-3 has restarted without a clean stop. Run: waybill alarms"
