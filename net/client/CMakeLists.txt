# The client library: KJ, OpenSSL and the nouns, no CAF.
add_library(waybill_client STATIC
  core.cpp link.cpp traffic.cpp node_links.cpp wire_values.cpp batch.cpp local_queue.cpp
  kept_messages.cpp producer.cpp producer_decisions.cpp producer_face.cpp producer_growth.cpp producer_lanes.cpp producer_opening.cpp producer_ways.cpp
  consumer.cpp consumer_credit.cpp consumer_subscription.cpp consumer_settling.cpp consumer_ways.cpp
  consume.cpp consumer_idle.cpp consumer_take.cpp waiting.cpp
  client.cpp own_books.cpp admin.cpp admin_call.cpp alarm_teller.cpp dead_letters.cpp receipts.cpp
  browse.cpp check_back.cpp transactions.cpp credentials.cpp link_login.cpp
  node_directory.cpp node_search.cpp consumer_transact.cpp transact.cpp transact_attempt.cpp)
# The kernel's header for TCP, which knows more, and the library's exclude each other.
set_source_files_properties(traffic.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
target_link_libraries(waybill_client
  PUBLIC waybill_options waybill_nouns
  PRIVATE waybill_tls waybill_wire waybill_format CapnProto::capnp-rpc CapnProto::kj-async)
waybill_units(waybill_client
  HOT messages "^(batch|kept_messages|local_queue|own_books|producer|wire_values)"
  HOT messages "^(consume|core|link[.]|node_links|traffic|transact[._])")
