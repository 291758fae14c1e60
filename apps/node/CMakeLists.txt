# A node's settings and extensions, as its actor system takes them. The manual is written from it too.
add_library(waybill_node_config STATIC node_config.cpp node_config_text.cpp)
target_link_libraries(waybill_node_config PUBLIC waybill_config CAF::core)
target_compile_definitions(waybill_node_config PRIVATE WAYBILL_VERSION="${PROJECT_VERSION}")
waybill_units(waybill_node_config PRECOMPILED_HOT caf HOT system .) # it instantiates the actors' scheduler

# It needs no actors, and so is compiled with the administrative operations that it uses.
add_library(waybill_initial_definitions OBJECT initial_definitions.cpp)
target_link_libraries(waybill_initial_definitions PRIVATE waybill_admin)
waybill_cold(waybill_initial_definitions json)

# A node as a library: what waybilld, the tests and a node of one's own stand on.
add_library(waybill_node STATIC http_front.cpp key_watch.cpp node.cpp security.cpp preflight.cpp run_marker.cpp)
target_link_libraries(waybill_node PUBLIC waybill_actors waybill_node_config PRIVATE waybill_admin waybill_api waybill_amqp waybill_kafka waybill_access waybill_tls waybill_http waybill_rpc waybill_service)
waybill_units(waybill_node PRECOMPILED caf)
target_sources(waybill_node PRIVATE $<TARGET_OBJECTS:waybill_initial_definitions>)
