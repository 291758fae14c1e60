# The way from any thread to a KJ loop.
add_library(waybill_loop STATIC loop_queue.cpp)
target_link_libraries(waybill_loop PUBLIC waybill_options CapnProto::kj-async)
waybill_units(waybill_loop HOT all .)

# The one API between the protocols and the node's actors.
add_library(waybill_frontend STATIC
  access_topic.cpp append.cpp appender.cpp ask.cpp client_context.cpp connection.cpp connection_table.cpp
  custom_protocol.cpp delivery_buffer.cpp listeners.cpp loop.cpp needs.cpp node_services.cpp producer.cpp
  server.cpp session.cpp settle.cpp subscription.cpp user_accounts.cpp users.cpp
  admin_client.cpp admin_requests.cpp user_requests.cpp views.cpp trash_views.cpp audit_views.cpp metric_views.cpp
  request_dispatcher.cpp request_publish.cpp request_take.cpp)
target_link_libraries(waybill_frontend PUBLIC waybill_model waybill_access waybill_actors waybill_loop waybill_tls)
# g++ 12 loses track of which kind an answer's variant holds.
target_compile_options(waybill_frontend PRIVATE -Wno-maybe-uninitialized)
waybill_units(waybill_frontend PRECOMPILED caf
  HOT sessions "^(appender|delivery_buffer|producer|session|subscription)[.]"
  HOT requests "^(loop|request_publish|request_take)[.]"
  COLD administration "^(admin_[a-z]+|ask|needs|request_dispatcher|user_requests|users|[a-z_]*views)[.]")
