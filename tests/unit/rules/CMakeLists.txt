waybill_test(small_rules_test
  SOURCES adoption_test.cpp alarms_test.cpp can_stop_test.cpp credit_shares_test.cpp lost_list_test.cpp near_limit_test.cpp placement_test.cpp
  message_filter_test.cpp deleted_topics_test.cpp
          retention_test.cpp spread_test.cpp
  timed_waits_test.cpp
  LIBRARIES waybill_rules)
waybill_test(producers_rules_test
  SOURCES producers_test.cpp producers_model_test.cpp request_keys_test.cpp sequence_table_test.cpp
  LIBRARIES waybill_rules)
waybill_test(replication_rules_test
  SOURCES replication_test.cpp in_sync_set_test.cpp commit_wait_test.cpp follower_stream_test.cpp election_test.cpp log_ends_test.cpp lost_record_test.cpp sure_copy_test.cpp
          request_window_test.cpp offline_reason_test.cpp upgrade_test.cpp
  LIBRARIES waybill_rules)
waybill_test(log_rules_test
  SOURCES follow_call_test.cpp follower_log_test.cpp leader_log_test.cpp log_match_test.cpp LIBRARIES waybill_rules)
waybill_test(link_rules_test OPTIMISED SOURCES link_frames_test.cpp link_greeting_test.cpp LIBRARIES waybill_rules)
waybill_test(ledger_rules_test
  SOURCES ledger_test.cpp ledger_groups_test.cpp ledger_transactions_test.cpp
          receipts_test.cpp books_marks_test.cpp audit_rota_test.cpp LIBRARIES waybill_rules)
waybill_test(delivery_rules_test
  SOURCES offset_set_test.cpp delivery_settle_test.cpp delivery_times_test.cpp delivery_attempts_test.cpp
  delivery_groups_test.cpp delivery_order_test.cpp
  delivery_purge_test.cpp diagnosis_test.cpp delivery_retention_test.cpp delivery_seek_test.cpp delivery_silence_test.cpp
  delivery_limits_test.cpp delivery_filter_test.cpp delivery_priorities_test.cpp delivery_take_test.cpp delivery_suspects_test.cpp
  partition_history_test.cpp space_planner_test.cpp trash_test.cpp
  LIBRARIES waybill_rules)
waybill_test(delivery_model_test OPTIMISED
  SOURCES delivery_history.cpp delivery_model_test.cpp delivery_mix_test.cpp LIBRARIES waybill_rules)
waybill_test(transfers_rules_test SOURCES transfers_test.cpp transfers_model_test.cpp LIBRARIES waybill_rules)
waybill_test(replicated_state_test
  SOURCES replicated_state_test.cpp rollback_pages_test.cpp LIBRARIES waybill_rules waybill_format CapnProto::capnp)
waybill_test(history_rules_test
  SOURCES history_test.cpp story_test.cpp LIBRARIES waybill_rules waybill_format CapnProto::capnp)
waybill_test(access_rules_test SOURCES grants_test.cpp logins_test.cpp check_queue_test.cpp
             LIBRARIES waybill_rules)
