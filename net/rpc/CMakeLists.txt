# The way from any thread to a KJ loop.
add_library(waybill_loop STATIC outbox.cpp)
target_link_libraries(waybill_loop PUBLIC waybill_options CapnProto::kj-async)
waybill_units(waybill_loop HOT all .)

# The server of the contract, and the bridge between its KJ loop and the actors.
add_library(waybill_rpc STATIC connection.cpp convert.cpp convert_story.cpp convert_cluster.cpp convert_groups.cpp convert_edges.cpp heedful_stream.cpp
            gate.cpp needs.cpp opened_services.cpp rpc_server.cpp served_client.cpp served_line.cpp services.cpp user_calls.cpp visitor.cpp
            budgeted_input.cpp)
target_link_libraries(waybill_rpc PUBLIC waybill_wire waybill_nouns CAF::core PRIVATE waybill_access waybill_actors waybill_loop waybill_tls)
# KJ holds an answer in a Maybe. Its variant has so many kinds by now that g++ 12, having inlined their
# destructors, does not see that those of an empty Maybe are never reached.
target_compile_options(waybill_rpc PRIVATE -Wno-maybe-uninitialized)
waybill_units(waybill_rpc PRECOMPILED caf
  HOT connection "^(budgeted_input|connection|convert|gate|heedful_stream|opened_services|rpc_server|served_[a-z]+)[.]")
