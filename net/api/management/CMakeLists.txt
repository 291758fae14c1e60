target_sources(waybill_api PRIVATE changes.cpp connections.cpp lists.cpp nodes.cpp overview.cpp routes.cpp rows.cpp selection.cpp)
target_link_libraries(waybill_api PRIVATE waybill_amqp_rules)
