# Kafka's protocol: its rules, and unmodified clients against a node and a cluster.
add_subdirectory(unit)

foreach(subject IN ITEMS basics admin fetch rsyslog tools partitioner options codecs crossing logins
                         verify protocol brokers group_node discards tool_apis epochs transactions transaction_apis)
  waybill_program_test(kafka_${subject}
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${subject}_test.py --bin ${PROJECT_BINARY_DIR}/apps
    PROGRAMS waybilld waybill LABELS kafka)
endforeach()

# cut_off needs root.
foreach(subject IN ITEMS backpressure group_scale cut_off)
  waybill_program_test(kafka_${subject}
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${subject}_test.py --bin ${PROJECT_BINARY_DIR}/apps
    PROGRAMS waybilld waybill LABELS kafka TIMEOUT 600)
endforeach()

# The first run fetches kafkajs.
waybill_program_test(kafka_failover
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/failover_test.py --bin ${PROJECT_BINARY_DIR}/apps
          --cache ${CMAKE_CURRENT_BINARY_DIR}/cache
  PROGRAMS waybilld waybill LABELS kafka TIMEOUT 600)

# The first run fetches kafkajs and syslog-ng.
waybill_program_test(kafka_transaction_clients
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/transaction_clients_test.py --bin ${PROJECT_BINARY_DIR}/apps
          --cache ${CMAKE_CURRENT_BINARY_DIR}/transaction-clients
  PROGRAMS waybilld waybill LABELS kafka TIMEOUT 600)

waybill_program_test(kafka_group_cluster
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/group_cluster_test.py --bin ${PROJECT_BINARY_DIR}/apps
          --machine-faults $<TARGET_FILE:waybill-machine-faults>
  PROGRAMS waybilld waybill waybill-machine-faults LABELS kafka TIMEOUT 600)
