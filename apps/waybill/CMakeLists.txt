# What needs neither a node nor the argument parser: tested by itself.
add_library(waybill_cli_parts STATIC
  batch_cutter.cpp console.cpp last_line.cpp line_reader.cpp
  outcomes.cpp output.cpp presence.cpp receipts_file.cpp shell_command.cpp signals.cpp table.cpp
  watched_pipe.cpp
  export_file.cpp
  batch_numbers.cpp csv.cpp message_reader.cpp
  bench/arrivals.cpp bench/body.cpp bench/cost.cpp bench/disk_floor.cpp bench/histogram.cpp
  bench/plan.cpp bench/row.cpp
  cluster/child_process.cpp cluster/control.cpp cluster/directory.cpp cluster/member.cpp
  cluster/plan.cpp cluster/ports.cpp cluster/programs.cpp cluster/supervisor.cpp
  json_array.cpp)
target_link_libraries(waybill_cli_parts PUBLIC waybill_admin PRIVATE waybill_tls)
waybill_units(waybill_cli_parts
  HOT messages "^(batch_|csv|export_file|json_array|line_reader|message_reader|outcomes|output|receipts_file|signals)"
  HOT messages "^bench/(arrivals|body|histogram)")

find_package(CURL REQUIRED)

# All commands: the program's, and what the manual is written from.
add_library(waybill_commands STATIC
  alarms.cpp all_commands.cpp audit.cpp backlog.cpp command.cpp consume.cpp consume_exec.cpp dlq.cpp group.cpp group_seek.cpp letter_moves.cpp line_sender.cpp
  advice.cpp help.cpp known_names.cpp
  browse.cpp browse_text.cpp export.cpp import.cpp
  input_options.cpp
  lost.cpp
  node.cpp node_alarms.cpp other_input.cpp partition.cpp partition_moves.cpp publish.cpp rebalance.cpp
  topic.cpp topic_purge.cpp trace.cpp trace_text.cpp edges_text.cpp verify.cpp why_text.cpp
  access.cpp certs.cpp certs_folder.cpp login.cpp user.cpp user_views.cpp
  bench/commands.cpp bench/load.cpp bench/measurement.cpp bench/reading.cpp bench/receiver.cpp
  cluster/adopt.cpp cluster/commands.cpp cluster/status.cpp cluster/up.cpp cluster/wholeness.cpp cluster/finalize.cpp
  amqp.cpp consume_options.cpp publish_options.cpp
  work/behind_inbox.cpp work/bound_statement.cpp work/http_line.cpp work/post.cpp work/sql_work.cpp
  work/work.cpp work/worker.cpp work/worker_process.cpp
  tables/inbox_commands.cpp tables/outbox_commands.cpp tables/outbox_sender.cpp tables/parts.cpp
  tables/relay_command.cpp tables/database_arguments.cpp work/init_process.cpp
  copy/acknowledger.cpp copy/command.cpp copy/copy_run.cpp copy/partition_copier.cpp copy/routing.cpp
  lost_messages.cpp node_can_stop.cpp)
target_link_libraries(waybill_commands PUBLIC waybill_cli_parts waybill_client CLI11::CLI11
                      PRIVATE waybill_limits waybill_rules waybill_storage waybill_tls
                              waybill_databases CURL::libcurl)
target_compile_definitions(waybill_commands PUBLIC WAYBILL_VERSION="${PROJECT_VERSION}")
waybill_precompile_product(cli HEADERS <CLI/CLI.hpp> <nlohmann/json.hpp> OWN <apps/waybill/command.hpp>
                           LIBRARIES CLI11::CLI11 nlohmann_json::nlohmann_json)
# Few units, because each instantiates most of CLI11 again.
waybill_units(waybill_commands PRECOMPILED cli PRECOMPILED_HOT std
  HOT messages "^(consume|export|import|line_sender|other_input|publish)[.]"
  HOT messages "^bench/(load|reading|receiver)|^copy/(acknowledger|copy_run|partition_copier|routing)"
  COLD workers "^(copy|tables|work)/"
  COLD cluster "^(bench/|cluster/|certs|login|node|partition|rebalance|user)"
  COLD topics "^(backlog|browse|dlq|group|letter_|lost|topic|trace|why_)")

add_executable(waybill main.cpp)
target_link_libraries(waybill PRIVATE waybill_commands)
waybill_cold(waybill cli)
waybill_link_hot_first(waybill waybill_client waybill_nouns waybill_tls waybill_cli_parts waybill_admin
                       waybill_commands)
