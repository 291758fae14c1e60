# What needs neither a node nor the argument parser: tested by itself.
add_library(waybill_cli_parts STATIC
  bench/arrivals.cpp bench/body.cpp bench/cost.cpp bench/disk_floor.cpp bench/histogram.cpp bench/plan.cpp
  bench/row.cpp
  cluster/child_process.cpp cluster/control.cpp cluster/directory.cpp cluster/member.cpp cluster/plan.cpp
  cluster/ports.cpp cluster/programs.cpp cluster/supervisor.cpp
  common/console.cpp common/output.cpp common/presence.cpp common/signals.cpp common/spawn.cpp common/table.cpp
  consume/watched_pipe.cpp
  export/export_file.cpp export/json_array.cpp
  publish/batch_cutter.cpp publish/batch_numbers.cpp publish/csv.cpp publish/line_reader.cpp
  publish/message_reader.cpp publish/outcomes.cpp publish/receipts_file.cpp
  work/last_line.cpp work/shell_command.cpp)
target_link_libraries(waybill_cli_parts PUBLIC waybill_admin PRIVATE waybill_tls)
waybill_units(waybill_cli_parts PRECOMPILED json
  HOT messages "^(export|publish)/|^common/(output|signals)"
  HOT messages "^bench/(arrivals|body|histogram)")

# Archives on disk, and the cluster as their source.
add_library(waybill_archive STATIC backup/archive_reader.cpp backup/archive_writer.cpp
  backup/archive_upkeep.cpp backup/base_check.cpp backup/base_copier.cpp backup/cluster_source.cpp)
target_link_libraries(waybill_archive PUBLIC waybill_records waybill_shipping waybill_cli_parts)
waybill_units(waybill_archive PRECOMPILED json)

find_package(CURL REQUIRED)

# All commands: the program's, and what the manual is written from.
add_library(waybill_commands STATIC
  all_commands.cpp command.cpp common/group_names.cpp common/queue_names.cpp
  alarms/alarms.cpp alarms/node_alarms.cpp
  amqp/amqp.cpp amqp/lists.cpp amqp/vhosts.cpp
  audit/audit.cpp audit/edges_text.cpp audit/lost.cpp audit/line_spool.cpp audit/lost_messages.cpp audit/prepared_lines.cpp audit/trace.cpp
  audit/discards_text.cpp
  audit/receipts_input.cpp audit/record_verifier.cpp audit/trace_text.cpp audit/verify.cpp
  backup/backup_run.cpp backup/backup_verify.cpp backup/commands.cpp
  bench/commands.cpp bench/filter_pass.cpp bench/load.cpp bench/measurement.cpp bench/reading.cpp bench/receiver.cpp
  browse/browse.cpp browse/browse_text.cpp
  cluster/adopt.cpp cluster/commands.cpp cluster/finalize.cpp cluster/status.cpp cluster/up.cpp
  cluster/init.cpp cluster/inventory.cpp cluster/machine_files.cpp cluster/wholeness.cpp
  common/access.cpp common/advice.cpp common/help.cpp common/known_names.cpp common/options.cpp
  consume/consume.cpp consume/consume_exec.cpp consume/consume_options.cpp consume/joining.cpp
  copy/acknowledger.cpp copy/command.cpp copy/copy_run.cpp copy/partition_copier.cpp copy/routing.cpp
  copy/source_log.cpp
  definitions/definitions.cpp
  dlq/dlq.cpp dlq/letter_moves.cpp
  export/export.cpp export/import.cpp
  group/backlog.cpp group/group.cpp group/group_seek.cpp group/why_text.cpp
  node/connection.cpp node/node.cpp node/node_can_stop.cpp node/partition.cpp node/partition_moves.cpp node/rebalance.cpp
  publish/input_options.cpp publish/line_sender.cpp publish/numbered_sender.cpp
  publish/other_input.cpp publish/publish.cpp
  publish/preparing.cpp publish/publish_options.cpp
  restore/commands.cpp restore/definitions.cpp restore/catalog_as_of.cpp restore/from_archive.cpp restore/from_cluster.cpp
  restore/refetch.cpp restore/report.cpp restore/source_changes.cpp restore/standby.cpp
  restore/read_ahead.cpp restore/standby_source.cpp restore/target.cpp restore/topics_as_of.cpp
  tables/database_arguments.cpp tables/inbox_commands.cpp tables/outbox_commands.cpp tables/outbox_sender.cpp
  tables/parts.cpp tables/relay_command.cpp
  topic/topic.cpp topic/topic_purge.cpp
  transaction/transaction.cpp transaction/transaction_check.cpp
  trash/trash.cpp
  user/certs.cpp user/certs_folder.cpp user/login.cpp user/user.cpp user/user_views.cpp
  work/behind_inbox.cpp work/bound_statement.cpp work/http_line.cpp work/init_process.cpp work/post.cpp
  work/sql_work.cpp work/work.cpp work/worker.cpp work/worker_process.cpp)
target_link_libraries(waybill_commands PUBLIC waybill_cli_parts waybill_client CLI11::CLI11
                      PRIVATE waybill_archive waybill_config waybill_rules waybill_storage waybill_tls
                              waybill_databases CURL::libcurl)
target_link_libraries(waybill_commands PRIVATE waybill_archive waybill_records waybill_amqp_records waybill_kafka_records)
target_compile_definitions(waybill_commands PUBLIC WAYBILL_VERSION="${PROJECT_VERSION}")
# Only the unit `parser` includes CLI11.
waybill_units(waybill_commands PRECOMPILED json
  HOT messages "/(consume|export|import|line_sender|numbered_sender|other_input|preparing|publish)[.]"
  HOT messages "^bench/(load|reading|receiver)|^copy/(acknowledger|copy_run|partition_copier|routing|source_log)"
  COLD parser "^all_commands|^common/(advice|help|options)[.]|^(backup|restore|bench|cluster)/")
include(embed)
file(GLOB templates CONFIGURE_DEPENDS cluster/templates/*)
waybill_embed(waybill_commands waybill::cli::cluster::templates ${CMAKE_CURRENT_SOURCE_DIR}/cluster/templates
              HEADER apps/waybill/cluster/machine_files.hpp DEPENDS ${templates})

add_executable(waybill main.cpp)
target_link_libraries(waybill PRIVATE waybill_commands)
waybill_cold(waybill json)
waybill_link_hot_first(waybill waybill_client waybill_nouns waybill_tls waybill_cli_parts waybill_admin
                       waybill_commands)
