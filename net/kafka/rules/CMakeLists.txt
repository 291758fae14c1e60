# Kafka's protocol without I/O: its codec, topic settings, and the group coordinator.
add_library(waybill_kafka_rules STATIC
  admin_messages.cpp apis.cpp errors.cpp group_coordinator.cpp group_messages.cpp log_messages.cpp
  tool_messages.cpp topic_configs.cpp transaction_messages.cpp)
target_link_libraries(waybill_kafka_rules PUBLIC waybill_kafka_records PRIVATE waybill_amqp_records)
waybill_units(waybill_kafka_rules HOT codec "^(apis|log_messages)[.]")
