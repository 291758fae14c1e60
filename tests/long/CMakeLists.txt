# The long runs of `./check --long`. ctest sees them only with `-C long`.
set(WAYBILL_PREVIOUS_BUILD "" CACHE PATH "A build directory of the previous release, for long_upgrade")
add_custom_target(long_tests)

# waybill_long_run(NAME HOURS limit COMMAND word… [PROGRAMS target…] [ENVIRONMENT name=value…])
function(waybill_long_run name)
  cmake_parse_arguments(T "" "HOURS" "COMMAND;PROGRAMS;ENVIRONMENT" ${ARGN})
  add_test(NAME long_${name} CONFIGURATIONS long COMMAND ${T_COMMAND})
  math(EXPR seconds "${T_HOURS} * 3600")
  waybill_label(long_${name} SERIAL LABELS long TIMEOUT ${seconds})
  set_property(TEST long_${name} APPEND PROPERTY ENVIRONMENT ${T_ENVIRONMENT})
  # A target for each run, so that only the chosen ones are built.
  add_custom_target(long_${name})
  add_dependencies(long_tests long_${name})
  if(T_PROGRAMS)
    add_dependencies(long_${name} ${T_PROGRAMS})
  endif()
endfunction()

set(tests ${PROJECT_SOURCE_DIR}/tests)
set(apps ${PROJECT_BINARY_DIR}/apps)
set(seed ${WAYBILL_TEST_SEED})

waybill_long_run(kills HOURS 1 PROGRAMS waybilld waybill-kill-run
  COMMAND waybill-kill-run --waybilld $<TARGET_FILE:waybilld> --kills 20 --seed ${seed})
waybill_long_run(held HOURS 1 PROGRAMS waybilld waybill-held-run
  COMMAND waybill-held-run --waybilld $<TARGET_FILE:waybilld>)
waybill_long_run(poison HOURS 1 PROGRAMS waybilld waybill waybill-fragile-consumer
  COMMAND ${tests}/system/poison_run.py --bin ${apps} --consumer $<TARGET_FILE:waybill-fragile-consumer>)
waybill_long_run(main_job HOURS 1 PROGRAMS waybilld waybill
  COMMAND ${tests}/system/main_job.py --bin ${apps})
waybill_long_run(power_cuts HOURS 1 PROGRAMS node_service_tests ENVIRONMENT WAYBILL_POWER_CUTS=20
  COMMAND node_service_tests --rng-seed ${seed} --filenames-as-tags "[#power_cut_test]")
waybill_long_run(simulation HOURS 12 PROGRAMS waybill-simulate
  COMMAND waybill-simulate --seed ${seed} --histories 1000000)
waybill_long_run(histories HOURS 1 PROGRAMS simulation_test COMMAND simulation_test --rng-seed ${seed})
waybill_long_run(histories_sanitized HOURS 2 ENVIRONMENT WAYBILL_HISTORIES_PERCENT=100
  COMMAND ${PROJECT_SOURCE_DIR}/check --sanitize --libraries --seed ${seed})
waybill_long_run(simulation_metadata HOURS 12 PROGRAMS waybill-simulate-metadata
  COMMAND waybill-simulate-metadata --seed ${seed} --histories 1000000)
waybill_long_run(changes HOURS 1 PROGRAMS waybilld waybill
  COMMAND ${tests}/system/changes_test.py --bin ${apps} --pairs 20000 --every-node)
waybill_long_run(simulation_transactions HOURS 1 PROGRAMS waybill-simulate-transactions
  COMMAND waybill-simulate-transactions --seed ${seed} --histories 100000)
waybill_long_run(simulation_topics HOURS 1 PROGRAMS waybill-simulate-topics
  COMMAND waybill-simulate-topics --seed ${seed} --histories 100000)
waybill_long_run(compacted_table HOURS 1 PROGRAMS waybilld waybill
  COMMAND ${tests}/system/compacted_table_test.py --bin ${apps} --updates 10000000 --keys 100000
          --generation-mib 256)
waybill_long_run(history_flow HOURS 2 PROGRAMS waybilld waybill
  COMMAND ${tests}/system/history_flow_test.py --bin ${apps} --default-settings --disk-mib 8192 --factor 5)
waybill_long_run(chaos HOURS 3 PROGRAMS ${WAYBILL_CHAOS_PROGRAMS}
  COMMAND ${tests}/chaos/run --bin ${PROJECT_BINARY_DIR} --seed ${seed} --runs 3)
waybill_long_run(model HOURS 4 PROGRAMS ${WAYBILL_MODEL_PROGRAMS}
  COMMAND ${tests}/model/run --bin ${apps} --seed ${seed} --minutes 40 --runs-min 300 --all-pairs
          --kafka ${CMAKE_CURRENT_BINARY_DIR}/cache)
waybill_long_run(kafka_chaos HOURS 3 PROGRAMS ${WAYBILL_CHAOS_PROGRAMS}
  COMMAND ${tests}/chaos/run --bin ${PROJECT_BINARY_DIR} --seed ${seed} --runs 5 --rate 100 --no-amqp
          --no-http)
waybill_long_run(kafka_burst HOURS 1 PROGRAMS waybilld waybill
  COMMAND ${tests}/kafka/backpressure_test.py --bin ${apps} --megabytes 60)
waybill_long_run(kafka_groups HOURS 1 PROGRAMS waybilld waybill
  COMMAND ${tests}/kafka/group_scale_test.py --bin ${apps} --groups 20000)
waybill_long_run(kafka_suite HOURS 2 PROGRAMS waybilld waybill
  COMMAND ${tests}/kafka/librdkafka_suite.py --bin ${apps} --cache ${CMAKE_CURRENT_BINARY_DIR}/cache)
waybill_long_run(kafka_comparison HOURS 1 PROGRAMS waybilld waybill
  COMMAND ${tests}/kafka/comparison_test.py --bin ${apps} --cache ${CMAKE_CURRENT_BINARY_DIR}/cache)
waybill_long_run(kafka_compaction HOURS 1 PROGRAMS waybilld waybill
  COMMAND ${tests}/kafka/compaction_comparison_test.py --bin ${apps}
          --cache ${CMAKE_CURRENT_BINARY_DIR}/cache)
waybill_long_run(kafka_real_transactions HOURS 1 PROGRAMS waybill
  COMMAND ${tests}/kafka/transaction_clients_test.py --cache ${CMAKE_CURRENT_BINARY_DIR}/cache)
waybill_long_run(orders HOURS 2 PROGRAMS waybilld waybill order_service payment
  COMMAND ${PROJECT_SOURCE_DIR}/examples/orders/run --bin ${PROJECT_BINARY_DIR} --orders 100000
          --kills 50 --seed ${seed})
waybill_long_run(orders_mariadb HOURS 1 PROGRAMS waybilld waybill
  COMMAND ${PROJECT_SOURCE_DIR}/examples/orders/run --bin ${PROJECT_BINARY_DIR} --orders 100000
          --kills 50 --database mariadb --seed ${seed})
foreach(client IN ITEMS native kafka)
  waybill_long_run(pipeline_${client} HOURS 1 PROGRAMS waybilld waybill waybill-pipeline-worker
    COMMAND ${tests}/system/pipeline_test.py --bin ${apps} --client ${client} --transfers 100000
            --kills 50 --seed ${seed})
endforeach()
waybill_long_run(move HOURS 1 PROGRAMS waybilld waybill
  COMMAND ${tests}/amqp/gateway/move_test.py --bin ${apps} --messages 100000)
waybill_long_run(archive HOURS 1 PROGRAMS installable
  COMMAND ${tests}/install/archive_test.py --dist ${PROJECT_BINARY_DIR}/dist --debian)
waybill_long_run(cluster_page HOURS 1 PROGRAMS installable
  COMMAND ${tests}/install/cluster_page_test.py --dist ${PROJECT_BINARY_DIR}/dist --long)
set_tests_properties(long_archive long_cluster_page PROPERTIES FIXTURES_REQUIRED release)
waybill_long_run(logins HOURS 1 PROGRAMS waybilld waybill waybill-connect-bench
  COMMAND ${tests}/peers/secured connect bench --bin ${apps} --rounds 1 --clients 2000 --seconds 0.5)
waybill_long_run(python_client HOURS 1 PROGRAMS waybilld waybill
  COMMAND ${tests}/long/python_client_test.py --bin ${apps})
waybill_long_run(relay HOURS 1 PROGRAMS relay_test ENVIRONMENT WAYBILL_RELAY_HISTORIES=20000
  COMMAND relay_test --rng-seed ${seed})
waybill_long_run(upgrade HOURS 1 PROGRAMS waybilld waybill
  COMMAND ${tests}/system/finalize_test.py --bin ${apps} --previous ${WAYBILL_PREVIOUS_BUILD}/apps)
waybill_long_run(upgrade_migration HOURS 1 PROGRAMS waybilld waybill waybill-kill-at-step
  COMMAND ${tests}/system/migration_test.py --bin ${apps} --previous ${WAYBILL_PREVIOUS_BUILD}/apps)
waybill_long_run(upgrade_restore HOURS 1 PROGRAMS waybilld waybill
  COMMAND ${tests}/system/restored_version_test.py --bin ${apps} --previous ${WAYBILL_PREVIOUS_BUILD}/apps)
waybill_long_run(upgrade_audit HOURS 1 PROGRAMS waybilld waybill
  COMMAND ${tests}/system/messaging_audit_test.py --bin ${apps} --previous ${WAYBILL_PREVIOUS_BUILD}/apps)
waybill_long_run(upgrade_clients HOURS 1 PROGRAMS waybilld waybill
  COMMAND ${tests}/system/growth_traffic_test.py --bin ${apps} --previous ${WAYBILL_PREVIOUS_BUILD}/apps)
waybill_long_run(upgrade_compose HOURS 1 PROGRAMS waybilld waybill
  COMMAND ${tests}/containers/compose_test.py --bin ${apps} --previous ${WAYBILL_PREVIOUS_BUILD}/apps)
waybill_long_run(images HOURS 1 PROGRAMS installable
  COMMAND ${tests}/containers/image_run.py --build ${PROJECT_BINARY_DIR})
waybill_long_run(manifests HOURS 1 PROGRAMS waybill
  COMMAND ${tests}/containers/manifests_run.py --bin ${apps})
waybill_long_run(backup_s3 HOURS 1 PROGRAMS waybilld waybill
  COMMAND ${tests}/backup/s3_run.py --bin ${apps})
waybill_long_run(backup_fuzz HOURS 1 COMMAND ${tests}/backup/fuzz/run 1800)
waybill_long_run(threads HOURS 2 PROGRAMS waybill COMMAND ${tests}/long/threads ${apps})
waybill_long_run(fuzz HOURS 2 COMMAND ${tests}/amqp/fuzz/run 3600)
waybill_long_run(kafka_fuzz HOURS 2 COMMAND ${tests}/kafka/fuzz/run 3600)
waybill_long_run(filter_fuzz HOURS 1 COMMAND ${tests}/filter/fuzz/run 900)
waybill_long_run(restore_speed HOURS 1 PROGRAMS waybilld waybill
  COMMAND ${tests}/system/restore_speed.py --bin ${apps})
