# Tests of the programs as they are run: a node in a directory of its own, clients, kills.
add_compile_options(${WAYBILL_UNOPTIMISED}) # what hurts nodes here, and counts, has time

waybill_program_test(examples
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/examples_test $<TARGET_FILE:waybilld>
          $<TARGET_FILE:waybill> $<TARGET_FILE:example_producer> $<TARGET_FILE:example_consumer>
          $<TARGET_FILE:example_transaction>
  PROGRAMS waybilld waybill example_producer example_consumer example_transaction
  LABELS system)

# Kills: short forms of what `waybill-kill-run --kills 20` and `main_job.py` do at length.
add_executable(waybill-kill-run kill_run.cpp)
target_link_libraries(waybill-kill-run PRIVATE waybill_client CLI11::CLI11)
waybill_program_test(kill_run
  COMMAND waybill-kill-run --waybilld $<TARGET_FILE:waybilld> --kills 4 --seed ${WAYBILL_TEST_SEED}
  PROGRAMS waybill-kill-run waybilld
  LABELS system sanitize-node)
add_test(NAME main_job COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/main_job.py
         --bin ${PROJECT_BINARY_DIR}/apps --lines 200000 --kills 1)
waybill_label(main_job LABELS system)

# One message is held while others pass; with five million of them, as `waybill-held-run` has it
# without options, it takes a minute. Generations are small, so that many are emptied meanwhile.
add_executable(waybill-held-run held_run.cpp)
target_link_libraries(waybill-held-run PRIVATE waybill_client CLI11::CLI11
                      nlohmann_json::nlohmann_json)
add_test(NAME held_run COMMAND waybill-held-run --waybilld $<TARGET_FILE:waybilld>
         --messages 60000 --step 6000 --rate-max 6000 --lag-max 5000 --generation-bytes 256KiB
         --memory-growth-max 8MiB --disk-growth-max 6MiB
         --node-flag=--partitions.checkpoint-interval=200ms
         --node-flag=--partitions.checkpoint-bytes=256KiB
         --node-flag=--storage.tail-bytes-max=1MiB --node-flag=--storage.write-buffer-bytes=64KiB)
waybill_label(held_run LABELS system)

# A message that kills its consumers: short forms of `poison_run.py`.
add_executable(waybill-fragile-consumer fragile_consumer.cpp)
target_link_libraries(waybill-fragile-consumer PRIVATE waybill_client CLI11::CLI11)
add_test(NAME poison_run COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/poison_run.py
         --bin ${PROJECT_BINARY_DIR}/apps --consumer $<TARGET_FILE:waybill-fragile-consumer>
         --neighbours 500 --consumers 3 --attempts 7 --delay-ms 100 --timeout 90)
add_test(NAME poison_in_step COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/poison_run.py
         --bin ${PROJECT_BINARY_DIR}/apps --consumer $<TARGET_FILE:waybill-fragile-consumer>
         --neighbours 500 --in-step --partitions 1 --attempts 5 --rate 200 --timeout 90)
waybill_label(poison_run LABELS system)
waybill_label(poison_in_step LABELS system)

# Transactions: the library and the command line, and short forms of `pipeline_test.py`.
add_executable(waybill-library-transactions library_transactions.cpp)
target_link_libraries(waybill-library-transactions PRIVATE waybill_client)
waybill_program_test(ack_and_publish
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/ack_and_publish_test.py --bin ${PROJECT_BINARY_DIR}/apps
  PROGRAMS waybill waybilld waybill-library-transactions
  LABELS system sanitize-node)
add_executable(waybill-pipeline-worker pipeline_worker.cpp)
target_link_libraries(waybill-pipeline-worker PRIVATE waybill_client)
foreach(client IN ITEMS native kafka)
  waybill_program_test(pipeline_${client}
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/pipeline_test.py --bin ${PROJECT_BINARY_DIR}/apps
            --client ${client} --seed ${WAYBILL_TEST_SEED}
    PROGRAMS waybill waybilld waybill-pipeline-worker
    LABELS system)
endforeach()

# What a scrape costs, and whether that is too much: no test, for a machine has its own pace.
add_executable(waybill-scrape-bench scrape_bench.cpp)
target_link_libraries(waybill-scrape-bench PRIVATE waybill_figures waybill_http CLI11::CLI11)
target_compile_options(waybill-scrape-bench PRIVATE -O1)

# Entries and files that are damaged by hand; and a second reader of the directory, which shares no
# code with the node.
foreach(subject IN ITEMS tampered_store tampered_replica)
  add_test(NAME ${subject} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${subject}.py
           --bin ${PROJECT_BINARY_DIR}/apps)
  waybill_label(${subject} LABELS system)
endforeach()

waybill_program_test(extending
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/extending_test.py --bin ${PROJECT_BINARY_DIR}/apps
  PROGRAMS waybill example_own_node
  LABELS system)
waybill_program_test(line_protocol
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/line_protocol_test.py --bin ${PROJECT_BINARY_DIR}/apps
  PROGRAMS waybill example_line_protocol
  LABELS system)
add_executable(waybill-bulk bulk.cpp) # slow_line's
target_link_libraries(waybill-bulk PRIVATE waybill_client CLI11::CLI11)
foreach(subject IN ITEMS command_line administration alarms bench service compressed
                         cluster_command cut_log cut_table rolling_restart partition_away operations ends
                         restored streams trace waiting adopt backlog full_disk lost journal_end first_format
  metrics metadata_rows node_life one_cut archive_safety restore_until silent_dns
  after_restore daily_use damaged_checkpoint
  restored_version racks definitions
  browse amqp_command
  audit_discards
  copy plain_answers
  history history_flow
  trash_commands deleted_topics trash_causes trash_disk interrupted_deletion
  chains closed_node closed_cluster cluster_init upgrade slow_line
  files filters transactions messaging_cluster messaging_audit messaging_alarms)
  add_test(NAME ${subject} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${subject}_test.py
           --bin ${PROJECT_BINARY_DIR}/apps)
  waybill_label(${subject} LABELS system)
endforeach()

foreach(subject IN ITEMS finalize finalize_steps)
  waybill_program_test(${subject}
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${subject}_test.py --bin ${PROJECT_BINARY_DIR}/apps
    PROGRAMS waybill waybilld
    LABELS system)
endforeach()

add_library(waybill-kill-at-step MODULE kill_at_step.cpp)
target_link_libraries(waybill-kill-at-step PRIVATE waybill_options ${CMAKE_DL_LIBS})
foreach(subject IN ITEMS restore standby)
  waybill_program_test(${subject}_command
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${subject}_test.py --bin ${PROJECT_BINARY_DIR}/apps
            --killer $<TARGET_FILE:waybill-kill-at-step>
    PROGRAMS waybill waybilld waybill-kill-at-step
    LABELS system)
endforeach()
waybill_program_test(migration
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/migration_test.py --bin ${PROJECT_BINARY_DIR}/apps
  PROGRAMS waybill waybilld waybill-kill-at-step
  LABELS system)
foreach(subject IN ITEMS late_groups refill)
  waybill_program_test(${subject}
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${subject}_test.py --bin ${PROJECT_BINARY_DIR}/apps
    PROGRAMS waybill waybilld waybill-machine-faults
    LABELS system TIMEOUT 600)
endforeach()
waybill_program_test(changes
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/changes_test.py --bin ${PROJECT_BINARY_DIR}/apps
  PROGRAMS waybill waybilld
  LABELS system TIMEOUT 600)
waybill_program_test(takeover
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/takeover_test.py --bin ${PROJECT_BINARY_DIR}/apps
  PROGRAMS waybill waybilld
  LABELS system)
foreach(each IN ITEMS growth growth_traffic compaction compacted_table sharing default_replicas)
  waybill_program_test(${each}
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${each}_test.py --bin ${PROJECT_BINARY_DIR}/apps
    PROGRAMS waybill waybilld
    LABELS system)
endforeach()
waybill_program_test(clock
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/clock_test.py --bin ${PROJECT_BINARY_DIR}/apps
  PROGRAMS waybill waybilld waybill-machine-faults
  LABELS system)
waybill_program_test(moving_leaders
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/moving_leaders_test.py --bin ${PROJECT_BINARY_DIR}/apps
  PROGRAMS waybill waybilld waybill-machine-faults
  LABELS system)
