# What the daemon and its service manager have to say to each other: tested by itself.
add_library(waybill_service STATIC service_manager.cpp watchdog.cpp)
target_link_libraries(waybill_service PUBLIC waybill_nouns)
waybill_units(waybill_service)

add_executable(waybilld main.cpp daemon_log.cpp)
target_link_libraries(waybilld PRIVATE waybill_node waybill_admin waybill_service spdlog::spdlog)
waybill_cold(waybilld caf)
target_sources(waybilld PRIVATE $<TARGET_OBJECTS:waybill_actor_bridge>)
waybill_link_hot_first(waybilld waybill_nouns waybill_rules waybill_storage waybill_figures waybill_actors
                       waybill_node_config waybill_limits waybill_frontend waybill_rpc waybill_loop waybill_tls
                       waybill_amqp_records waybill_amqp_rules waybill_amqp
                       waybill_http waybill_api waybill_admin waybill_client waybill_kafka_records waybill_kafka_rules waybill_kafka)
