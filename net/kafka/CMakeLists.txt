add_subdirectory(rules)

# The gateway for Kafka's protocol, on the frontend.
add_library(waybill_kafka STATIC
  admin_handlers.cpp broker_registry.cpp connection.cpp connection_login.cpp gateway.cpp handlers.cpp
  log_handlers.cpp produce_handler.cpp
  group_calls.cpp group_host.cpp group_offsets.cpp group_service.cpp group_topics.cpp
  group_assignments.cpp group_records.cpp tool_handlers.cpp
  group_transactions.cpp transaction_calls.cpp transaction_handlers.cpp)
target_link_libraries(waybill_kafka PUBLIC waybill_frontend PRIVATE waybill_kafka_rules)
# g++ loses track of which kind an answer's variant holds.
target_compile_options(waybill_kafka PRIVATE -Wno-maybe-uninitialized)
waybill_units(waybill_kafka HOT connection "^(connection|produce_handler)[.]")
