# Backups: the rules of log shipping, the archive's reader, and the commands as people run them.
waybill_test(archive_test SOURCES archive_format_test.cpp cut_test.cpp shipping_test.cpp fuzz/archive_trial.cpp
             LIBRARIES waybill_shipping LABELS sanitize)
waybill_test(read_ahead_test SOURCES read_ahead_test.cpp ../unit/storage/store_fixture.cpp
             LIBRARIES waybill_shipping waybill_fault_env)

waybill_program_test(backup_node
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/node_test.py --bin ${PROJECT_BINARY_DIR}/apps
          --kill-at-step $<TARGET_FILE:waybill-kill-at-step>
  PROGRAMS waybilld waybill waybill-kill-at-step)
waybill_program_test(backup_transactions
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/transactions_test.py --bin ${PROJECT_BINARY_DIR}/apps
  PROGRAMS waybilld waybill)
waybill_program_test(backup_cluster
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/cluster_test.py --bin ${PROJECT_BINARY_DIR}/apps
  PROGRAMS waybilld waybill)
