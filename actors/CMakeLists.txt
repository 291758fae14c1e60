# What the actors decide by: no CAF, no KJ, no LevelDB, no clock.
add_library(waybill_rules STATIC
  rules/access/grants.cpp rules/access/logins.cpp rules/access/users.cpp
  rules/alarms/alarm_book.cpp rules/alarms/alarms.cpp rules/alarms/told_alarms.cpp
  rules/books_marks.cpp rules/books/chain_walk.cpp rules/books/damage.cpp
  rules/books/history.cpp rules/books/ledger.cpp rules/books/lost_list.cpp
  rules/books/message_filter.cpp rules/books/outcomes.cpp
  rules/books/receipts.cpp rules/books/story.cpp rules/books/story_transactions.cpp rules/books/story_trash.cpp
  rules/filter/decimal.cpp rules/filter/expression.cpp rules/filter/header_reader.cpp
  rules/filter/parser.cpp rules/filter/tokens.cpp
  rules/links/link_frames.cpp rules/links/link_gathering.cpp rules/links/link_greeting.cpp
  rules/links/link_lanes.cpp
  rules/delivery/credit_shares.cpp rules/delivery/deliveries.cpp rules/delivery/deliveries_view.cpp
  rules/delivery/delivery_policy.cpp rules/delivery/diagnosis.cpp rules/delivery/dispatch.cpp
  rules/delivery/dispatch_begin.cpp rules/delivery/dispatch_deliver.cpp rules/delivery/dispatch_ordered.cpp
  rules/delivery/dispatch_silence.cpp rules/delivery/dispatch_times.cpp
  rules/delivery/dispatch_priorities.cpp rules/delivery/dispatch_turns.cpp rules/filter/message_priority.cpp
  rules/delivery/dispatch_view.cpp rules/delivery/gathering.cpp rules/delivery/group.cpp
  rules/delivery/groups_state.cpp rules/delivery/groups_view.cpp rules/delivery/key_order.cpp
  rules/delivery/offset_ranges.cpp rules/delivery/offset_set.cpp
  rules/delivery/producers.cpp rules/delivery/redriven_batch.cpp rules/delivery/request_keys.cpp
  rules/delivery/publish_lane.cpp rules/delivery/retention.cpp
  rules/delivery/transfers.cpp rules/delivery/transaction_table.cpp rules/delivery/dispatch_filter.cpp
  rules/delivery/dispatch_limits.cpp rules/delivery/deliveries_limits.cpp rules/serving/length_limits.cpp
  rules/replication/adoption.cpp rules/replication/can_stop.cpp rules/replication/claimant.cpp
  rules/replication/cluster_view.cpp rules/replication/commit_wait.cpp
  rules/replication/copy_keeper.cpp rules/replication/election.cpp rules/replication/follower.cpp
  rules/replication/follower_log.cpp rules/replication/follower_stream.cpp
  rules/replication/follower_streams.cpp rules/replication/in_sync_keeper.cpp
  rules/replication/in_sync_set.cpp rules/replication/leader.cpp rules/replication/leader_log.cpp
  rules/replication/log_ends.cpp rules/replication/log_match.cpp rules/replication/lost_record.cpp
  rules/replication/partition_record.cpp rules/replication/record_recovery.cpp
  rules/replication/replicated_state.cpp rules/replication/replication.cpp
  rules/replication/rollback_pager.cpp rules/replication/spread.cpp rules/replication/succession.cpp
  rules/serving/close_desk.cpp
  rules/serving/consumer_desk.cpp rules/serving/courier.cpp rules/serving/desk_context.cpp
  rules/serving/group_desk.cpp rules/serving/history_writer.cpp rules/serving/letter_desk.cpp
  rules/serving/publish_desk.cpp rules/serving/retention_watch.cpp
  rules/serving/group_expiry.cpp rules/serving/group_filters.cpp rules/serving/transaction_handler.cpp
  rules/serving/served_partition.cpp rules/serving/transfer_desk.cpp
  rules/delivery/groups_keeping.cpp rules/delivery/partition_history.cpp rules/serving/idle_readers.cpp
  rules/delivery/reason_shape.cpp
  rules/delivery/offset_reading.cpp rules/delivery/sequence_table.cpp
  rules/delivery/queue_routine.cpp
  rules/serving/fetch_handler.cpp rules/serving/offset_handler.cpp
  rules/delivery/groups_discards.cpp rules/delivery/groups_times.cpp
  rules/delivery/space_planner.cpp rules/delivery/trash_list.cpp
  rules/serving/fetch_history.cpp rules/serving/group_purges.cpp
  rules/serving/trash_handler.cpp rules/serving/trash_reader.cpp
  rules/serving/known_discards.cpp
  rules/replication/upgrade.cpp rules/replication/deleted_topics.cpp
  rules/delivery/dispatch_suspects.cpp rules/delivery/dispatch_applied.cpp rules/delivery/dispatch_transactions.cpp
  rules/delivery/groups_transactions.cpp rules/delivery/home_table.cpp rules/delivery/part_table.cpp
  rules/delivery/compaction_check.cpp rules/delivery/compaction_pass.cpp rules/delivery/groups_compaction.cpp
  rules/serving/compaction_handler.cpp rules/serving/growth_handler.cpp rules/serving/sibling_groups.cpp
  rules/serving/part_handler.cpp rules/serving/transaction_home.cpp rules/serving/transaction_keys.cpp
  rules/serving/transaction_names.cpp rules/serving/consumer_leases.cpp
  rules/replication/offline_reason.cpp rules/delivery/dispatch_invariants.cpp
  rules/delivery/dispatch_states.cpp rules/delivery/drop_head.cpp rules/delivery/expiry_watch.cpp
  rules/delivery/filter_verdicts.cpp rules/delivery/suspect_list.cpp)
target_link_libraries(waybill_rules PUBLIC waybill_nouns PRIVATE waybill_amqp_records waybill_limits)

# A node's replica of the cluster's metadata, and its recovery.
add_library(waybill_metadata_rules STATIC
  rules/metadata/marker.cpp rules/metadata/replica.cpp rules/metadata/replica_lines.cpp
  rules/metadata/replica_invariants.cpp rules/metadata/replica_repairs.cpp rules/metadata/sync.cpp
  rules/metadata/lease.cpp rules/metadata/propagation.cpp rules/metadata/served_records.cpp)
target_link_libraries(waybill_metadata_rules PUBLIC waybill_nouns)

# Log shipping and the archive's format, for the node and the command line: no CAF, no I/O.
add_library(waybill_shipping STATIC
  rules/backup/archive_format.cpp rules/backup/archived_receipts.cpp
  rules/backup/backup_notes.cpp rules/backup/base_index.cpp rules/backup/catalog.cpp rules/backup/cut.cpp
  rules/backup/log_serving.cpp rules/backup/replica_builder.cpp rules/backup/named_ends.cpp
  rules/backup/restoration.cpp
  rules/backup/shipped_log.cpp rules/backup/shipping.cpp)
target_link_libraries(waybill_shipping PUBLIC waybill_kafka_records waybill_rules waybill_storage)

# What the parts of a node leave for whoever looks, and the metrics that are made of it: no CAF, no I/O.
add_library(waybill_figures STATIC
  figures/figures_board.cpp figures/leader_tally.cpp figures/metrics_page.cpp figures/partitions_page.cpp figures/metrics_text.cpp
  figures/partition_figures.cpp figures/publish_times.cpp figures/topic_sums.cpp
  figures/letter_count.cpp figures/node_trends.cpp figures/own_summary.cpp figures/series.cpp figures/edge_counters.cpp
  figures/client_lists.cpp figures/connection_registry.cpp figures/node_history.cpp figures/gateway_metrics.cpp)
target_link_libraries(waybill_figures PUBLIC waybill_rules waybill_limits PRIVATE waybill_amqp_records)

# The text of the coordinator's records, which the command line reads too: no CAF.
add_library(waybill_records STATIC coordination/cluster_records.cpp coordination/known_topics.cpp coordination/topic_migration.cpp
  access/reserved_producers.cpp access/user_records.cpp metadata/rows.cpp)
target_link_libraries(waybill_records PUBLIC waybill_rules waybill_metadata_rules
                      PRIVATE waybill_amqp_records waybill_kafka_records)

# The actors: thin shells around the rules and the store.
add_library(waybill_actors STATIC
  context.cpp crossing.cpp extension_board.cpp limit_gauge.cpp process_figures.cpp
  admin/admin_session.cpp admin/audit_calls.cpp admin/audit_views.cpp admin/backup_calls.cpp admin/call_row.cpp
  admin/client_calls.cpp admin/cluster_calls.cpp admin/descriptions.cpp admin/exchange.cpp admin/fetch_calls.cpp admin/group_calls.cpp
  admin/letter_calls.cpp admin/topic_calls.cpp admin/transaction_calls.cpp admin/trash_calls.cpp
  admin/trash_publisher.cpp admin/trash_views.cpp admin/views.cpp
  figures/stop_survey.cpp
  coordination/embedded_coordinator.cpp
  coordination/record_mirror.cpp coordination/record_write.cpp
  coordination/zookeeper_closing.cpp coordination/zookeeper_coordinator.cpp
  coordination/zookeeper_followers.cpp coordination/zookeeper_requests.cpp
  coordination/zookeeper_session.cpp
  metadata/lease_host.cpp metadata/metadata_actor.cpp metadata/metadata_steps.cpp metadata/subscribers.cpp
  links/far_actors.cpp links/link.cpp links/link_hub.cpp links/link_stream.cpp links/link_terms.cpp
  links/types_between_nodes.cpp
  node/alarm_desk.cpp node/alarm_log.cpp node/audit_walks.cpp node/browse_outcomes.cpp
  node/browse_reader.cpp
  node/extension_supervisor.cpp node/link_supervisor.cpp node/lost_lists.cpp node/lost_survey.cpp
  node/node_link.cpp node/peer_relay.cpp node/node_supervisor.cpp node/storage_reader.cpp node/storage_writer.cpp
  node/story_reader.cpp node/disk_monitor.cpp node/filling_writer.cpp
  session/consumer_session.cpp session/producer_session.cpp
  session/session_supervisor.cpp
  partition/copy_carrier.cpp partition/courier.cpp partition/delivery_pump.cpp
  partition/partition_leader.cpp partition/partition_supervisor.cpp partition/replica_follower.cpp
  partition/leading/client_lines.cpp partition/leading/figures_teller.cpp
  partition/leading/group_gauges.cpp partition/leading/letter_herald.cpp
  partition/leading/lookup_desk.cpp partition/leading/message_feed.cpp
  partition/leading/partition_gauges.cpp partition/leading/policy_desk.cpp
  partition/leading/replica_alarms.cpp partition/leading/replica_books.cpp
  partition/leading/replica_lines.cpp partition/leading/transfer_lines.cpp
  partition/supervising/adoption_desk.cpp partition/supervising/audit_round.cpp
  partition/supervising/membership_handler.cpp partition/supervising/leader_directory.cpp
  partition/supervising/move_desk.cpp partition/supervising/own_copy.cpp
  partition/supervising/own_copy_alarms.cpp
  partition/supervising/peer_table.cpp partition/supervising/supervisor_scope.cpp
  partition/supervising/topic_desk.cpp partition/supervising/stored_topics.cpp
  partition/supervising/topic_table.cpp partition/supervising/topic_queues.cpp
  partition/supervising/topic_renames.cpp partition/supervising/topic_trash.cpp partition/supervising/space_manager.cpp
  figures/cluster_picture.cpp figures/desk/gatherer.cpp figures/desk/letter_walks.cpp figures/desk/recorder.cpp
  figures/figures_desk.cpp figures/desk/memory_watch.cpp
  node/data_migration.cpp node/version_keeper.cpp node/backup_service.cpp
  partition/leading/drop_counter.cpp partition/leading/transaction_alarms.cpp
  session/user_id_check.cpp session/producer_checks.cpp
  session/kafka_intake.cpp partition_loads.cpp
  node/record_reader.cpp partition/leading/fetch_host.cpp
  node/offset_log.cpp partition/leading/layout_host.cpp partition/supervising/topic_growth.cpp)
target_link_libraries(waybill_actors PUBLIC waybill_records waybill_figures waybill_shipping waybill_model CAF::core
                      PRIVATE waybill_amqp_records waybill_kafka_records waybill_tls zookeeper::zookeeper_mt)

# Users, their logins, and the log of what they do.
add_library(waybill_access STATIC
  access/access_log.cpp access/login_desk.cpp access/secrets.cpp access/user_store.cpp access/scram.cpp)
target_link_libraries(waybill_access PUBLIC waybill_actors PRIVATE waybill_tls OpenSSL::Crypto)

waybill_units(waybill_rules
  COLD control "/alarms/|/(chain_walk|damage|diagnosis|lost_list|message_filter|story|story_tra[a-z]+|[a-z]+_view)[.]"
  COLD control "/(adoption|can_stop|claimant|deleted_topics|election|lost_record|offline_reason|partition_record)[.]"
  COLD control "/(close_desk|courier|group_desk|group_purges|letter_desk|offset_handler|record_recovery|spread|succession|upgrade)[.]"
  COLD control "/(idle_readers|known_discards|sibling_groups|space_planner|trash_reader)[.]|/access/(logins|users)"
  HOT invariants "_invariants[.]" # for the simulation, which checks them at every step
  HOT serving "/(access|replication|serving)/"
  HOT delivery .)
waybill_units(waybill_metadata_rules HOT all .)
waybill_units(waybill_records HOT producers "/reserved_")
waybill_units(waybill_shipping)
waybill_units(waybill_figures
  HOT counters "/(edge_counters|figures_board|leader_tally|partition_figures|publish_times)[.]")
waybill_units(waybill_actors PRECOMPILED caf
  HOT leader "^partition/partition_leader"
  HOT leading "^(context|extension_board|limit_gauge|partition/(delivery_pump|replica_follower))"
  HOT leading "/(client_lines|figures_teller|letter_herald|message_feed|partition_gauges|replica_(books|lines)|transaction_alarms)[.]"
  HOT sessions "^session/((consumer|producer)_session|producer_checks)|^node/storage_"
  HOT links "^crossing|^links/(far_actors|link)|^node/(node_link|peer_relay)"
  COLD admin "^admin/|^session/session_supervisor"
  COLD supervisor "^partition/(partition_supervisor|supervising/)"
  COLD partitions "^(figures|partition)/"
  COLD node .)
waybill_units(waybill_access PRECOMPILED caf)
