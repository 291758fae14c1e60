# The way from any thread to a KJ loop.
add_library(waybill_loop STATIC loop_queue.cpp)
target_link_libraries(waybill_loop PUBLIC waybill_options CapnProto::kj-async)
waybill_units(waybill_loop HOT all .)

# The one API between the protocols and the node's actors. Only these four sources know CAF.
add_library(waybill_actor_bridge OBJECT node_services.cpp request_dispatcher.cpp session.cpp settle.cpp)
target_link_libraries(waybill_actor_bridge PRIVATE waybill_access waybill_loop waybill_tls)
set_target_properties(waybill_actor_bridge PROPERTIES UNITY_BUILD_BATCH_SIZE 0)
waybill_use_precompiled(waybill_actor_bridge caf)

add_library(waybill_frontend STATIC
  access_topic.cpp admin_client.cpp append.cpp appender.cpp ask.cpp client_context.cpp connection.cpp connection_table.cpp
  custom_protocol.cpp delivery_buffer.cpp listeners.cpp loop.cpp producer.cpp request_publish.cpp request_take.cpp server.cpp
  home_client.cpp request_transact.cpp transact.cpp transaction_runner.cpp subscription.cpp user_accounts.cpp user_requests.cpp users.cpp)
target_link_libraries(waybill_frontend PUBLIC waybill_model waybill_access waybill_actors waybill_loop waybill_tls)
# g++ loses track of which kind an answer's variant holds.
target_compile_options(waybill_frontend PRIVATE -Wno-maybe-uninitialized)
waybill_units(waybill_frontend
  HOT messages "^(appender|delivery_buffer|loop|producer|request_publish|request_take|subscription)[.]")
target_sources(waybill_frontend PRIVATE $<TARGET_OBJECTS:waybill_actor_bridge>)
