# A server for HTTP, on a loop of its own.
add_library(waybill_http STATIC exchange.cpp host_names.cpp http_server.cpp served_peer.cpp request_parser.cpp
  response_writer.cpp)
target_link_libraries(waybill_http PUBLIC waybill_nouns waybill_limits PRIVATE waybill_loop waybill_tls CapnProto::kj-http)
waybill_units(waybill_http HOT all .)
