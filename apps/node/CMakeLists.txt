# A node as a library: what waybilld, the tests and a node of one's own stand on.
add_library(waybill_node STATIC http_front.cpp key_watch.cpp node.cpp security.cpp preflight.cpp)
target_link_libraries(waybill_node PUBLIC waybill_actors waybill_config PRIVATE waybill_api waybill_amqp waybill_access waybill_tls waybill_http waybill_rpc waybill_service)
waybill_units(waybill_node PRECOMPILED caf)
