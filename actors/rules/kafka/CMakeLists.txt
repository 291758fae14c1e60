# Kafka's protocol without I/O: its codec, topic settings, and the group coordinator.
add_library(waybill_kafka_rules STATIC
  admin_messages.cpp apis.cpp broker_table.cpp errors.cpp log_messages.cpp topic_configs.cpp wire.cpp
  group_coordinator.cpp group_messages.cpp group_state.cpp known_configs.cpp tool_messages.cpp)
target_link_libraries(waybill_kafka_rules PUBLIC waybill_nouns PRIVATE waybill_amqp_rules)
waybill_units(waybill_kafka_rules HOT codec "^(apis|log_messages|wire)[.]")
