# A whole node in the test's process, over files in memory or in a directory of its own.
add_library(waybill_hosted_node STATIC hosted_node.cpp traffic.cpp raw_peer.cpp amqp_peer.cpp
            limits_support.cpp reader_spy.cpp session_spy.cpp transfer_house.cpp)
target_link_libraries(waybill_hosted_node PUBLIC
  waybill_node waybill_client waybill_amqp_rules waybill_tls waybill_wire waybill_format
  waybill_fault_env waybill_catch CapnProto::capnp-rpc CapnProto::kj-async)
waybill_compile_as_test(waybill_hosted_node FALSE)

# node_test(NAME PROGRAM file…). The sanitizers run two of the programs, and build no other.
function(node_test name program)
  set(labels)
  if(program MATCHES "^node_(delivery|service)_tests$")
    set(labels sanitize-node)
  endif()
  waybill_test(${name} PROGRAM ${program} SOURCES ${ARGN} LIBRARIES waybill_hosted_node LABELS ${labels})
endfunction()

node_test(extensions_test node_delivery_tests extensions_test.cpp listeners_test.cpp)
node_test(consumers_test node_delivery_tests consumers_test.cpp)
node_test(amqp_test node_delivery_tests amqp_test.cpp ../amqp/fuzz/frame_seeds.cpp)
node_test(compression_test node_delivery_tests compression_test.cpp)
node_test(topic_retention_test node_delivery_tests retention_test.cpp)
node_test(origin_test node_delivery_tests origin_test.cpp)
node_test(queue_test node_delivery_tests queue_test.cpp)
node_test(message_kinds_test node_delivery_tests message_kinds_test.cpp)

node_test(power_cut_test node_service_tests power_cut_test.cpp)
node_test(rudeness_test node_service_tests rudeness_test.cpp)
node_test(transfer_test node_service_tests transfer_test.cpp)
node_test(stop_test node_service_tests stop_test.cpp)
node_test(http_front_test node_service_tests http_front_test.cpp figures_test.cpp)
node_test(trace_test node_service_tests trace_test.cpp)
node_test(access_test node_service_tests access_test.cpp certificates_test.cpp)

node_test(receipts_test node_actor_tests receipts_test.cpp)
node_test(supervision_test node_actor_tests supervision_test.cpp)
node_test(group_reset_test node_actor_tests group_reset_test.cpp)
node_test(node_stats_test node_actor_tests node_stats_test.cpp)
node_test(answers_test node_actor_tests answers_test.cpp)
node_test(late_plan_test node_actor_tests late_plan_test.cpp)
node_test(openings_test node_actor_tests openings_test.cpp)

waybill_test(limits_test
             SOURCES limits_test.cpp limits_delivery.cpp limits_flow.cpp limits_http.cpp limits_links.cpp limits_net.cpp
                     limits_partitions.cpp limits_policy.cpp limits_storage.cpp limits_users.cpp limits_amqp.cpp limits_kinds.cpp
                     limits_kafka.cpp limits_trash.cpp
             LIBRARIES waybill_hosted_node)
set_target_properties(limits_test PROPERTIES UNITY_BUILD_BATCH_SIZE 0)
