# What the actors decide by: no CAF, no KJ, no LevelDB, no clock.
add_library(waybill_rules STATIC
  rules/delivery/delivery.cpp rules/delivery/delivery_policy.cpp rules/delivery/delivery_view.cpp rules/delivery/dispatch.cpp rules/delivery/dispatch_deliver.cpp
  rules/delivery/dispatch_ordered.cpp rules/delivery/dispatch_silence.cpp rules/delivery/dispatch_times.cpp rules/delivery/dispatch_view.cpp rules/delivery/key_order.cpp rules/delivery/gathering.cpp
  rules/delivery/group.cpp rules/delivery/offset_set.cpp rules/delivery/producers.cpp rules/replication/replication.cpp rules/replication/in_sync_set.cpp rules/replication/commit_wait.cpp rules/replication/follower_stream.cpp rules/replication/election.cpp rules/replication/log_ends.cpp
  rules/books/ledger.cpp rules/books/chain_walk.cpp rules/books/offset_ranges.cpp rules/delivery/retention.cpp
  rules/delivery/credit_shares.cpp rules/alarms/alarms.cpp rules/alarms/alarm_book.cpp rules/delivery/placement.cpp
  rules/delivery/transfers.cpp rules/replication/replicated_state.cpp rules/replication/spread.cpp rules/books/receipts.cpp
  rules/replication/leader_log.cpp rules/delivery/redriven_batch.cpp rules/books/books_marks.cpp rules/books/lost_list.cpp rules/books/history.cpp rules/books/story.cpp
  rules/links/link_frames.cpp rules/links/link_gathering.cpp rules/links/link_greeting.cpp rules/links/link_lanes.cpp
  rules/replication/follower_log.cpp rules/books/damage.cpp rules/replication/log_match.cpp rules/replication/adoption.cpp rules/delivery/diagnosis.cpp rules/replication/lost_record.cpp
  rules/replication/can_stop.cpp rules/access/grants.cpp rules/access/ip_network.cpp rules/access/logins.cpp rules/access/users.cpp
  rules/books/message_filter.cpp)
# Most of the time goes into templates that sources share: larger groups make a fifth of it go away.
set_target_properties(waybill_rules PROPERTIES UNITY_BUILD_BATCH_SIZE 28)
target_link_libraries(waybill_rules PUBLIC waybill_nouns PRIVATE waybill_limits)

# What the parts of a node leave for whoever looks, and the metrics that are made of it: no CAF, no I/O.
add_library(waybill_figures STATIC
  figures/figures_board.cpp figures/leader_tally.cpp figures/metrics_page.cpp figures/partitions_page.cpp figures/metrics_text.cpp
  figures/partition_figures.cpp figures/publish_times.cpp figures/topic_sums.cpp)
target_link_libraries(waybill_figures PUBLIC waybill_rules waybill_limits)

# The actors: thin shells around the rules and the store.
add_library(waybill_actors STATIC
  context.cpp crossing.cpp extension_board.cpp limit_gauge.cpp figures/stop_survey.cpp
  coordination/cluster_records.cpp coordination/embedded_coordinator.cpp coordination/known_topics.cpp
  coordination/record_mirror.cpp coordination/record_write.cpp coordination/zookeeper_coordinator.cpp
  coordination/zookeeper_closing.cpp coordination/zookeeper_followers.cpp coordination/zookeeper_requests.cpp
  coordination/zookeeper_session.cpp
  node/alarm_desk.cpp node/alarm_log.cpp node/extension_supervisor.cpp node/node_supervisor.cpp process_figures.cpp node/storage_reader.cpp node/story_reader.cpp node/browse_reader.cpp
  node/storage_writer.cpp node/audit_walks.cpp node/lost_lists.cpp node/lost_survey.cpp
  partition/courier.cpp partition/delivery_pump.cpp partition/leader_admin.cpp
  partition/leader_alarms.cpp partition/leader_commit.cpp partition/leader_retention.cpp
  partition/leader_deliver.cpp partition/leader_policy.cpp partition/leader_publish.cpp partition/leader_purge.cpp
  partition/leader_letters.cpp partition/leader_transfer.cpp partition/partition_leader.cpp
  partition/leader_replicas.cpp partition/leader_in_sync.cpp partition/leader_record.cpp partition/replica_follower.cpp
  partition/copy_carrier.cpp partition/leader_books.cpp partition/leader_figures.cpp partition/leader_history.cpp
  partition/leader_browse.cpp
  partition/partition_supervisor.cpp partition/supervisor_copies.cpp partition/supervisor_ends.cpp partition/supervisor_peers.cpp
  partition/supervisor_topics.cpp partition/supervisor_moves.cpp partition/supervisor_replicas.cpp partition/supervisor_audits.cpp
  partition/supervisor_log_ends.cpp partition/supervisor_strays.cpp partition/supervisor_adoption.cpp
  node/link_supervisor.cpp node/node_link.cpp links/link_stream.cpp links/link_terms.cpp
  session/admin_session.cpp session/consumer_session.cpp session/producer_session.cpp
  session/session_supervisor.cpp
  links/far_actors.cpp links/link.cpp links/link_hub.cpp links/types_between_nodes.cpp)
waybill_use_precompiled(waybill_actors caf)
set_target_properties(waybill_actors PROPERTIES UNITY_BUILD_BATCH_SIZE 28)
target_link_libraries(waybill_actors PUBLIC waybill_rules waybill_figures waybill_storage CAF::core
                      PRIVATE waybill_tls zookeeper::zookeeper_mt)

# Users, their logins, and the log of what they do.
add_library(waybill_access STATIC
  access/access_log.cpp access/login_desk.cpp access/secrets.cpp access/user_records.cpp access/user_store.cpp)
waybill_use_precompiled(waybill_access caf)
target_link_libraries(waybill_access PUBLIC waybill_actors PRIVATE waybill_tls OpenSSL::Crypto)
