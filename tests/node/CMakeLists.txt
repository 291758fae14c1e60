# A whole node in the test's process, over files in memory or in a directory of its own.
add_library(waybill_hosted_node STATIC hosted_node.cpp traffic.cpp)
target_link_libraries(waybill_hosted_node PUBLIC waybill_node waybill_client waybill_fault_env)
waybill_use_precompiled(waybill_hosted_node caf)

waybill_test(receipts_test SOURCES receipts_test.cpp LIBRARIES waybill_hosted_node waybill_node)
waybill_test(power_cut_test SOURCES power_cut_test.cpp LIBRARIES waybill_hosted_node waybill_node
             LABELS sanitize)
waybill_test(supervision_test SOURCES supervision_test.cpp session_spy.cpp
             LIBRARIES waybill_hosted_node waybill_node)
waybill_test(rudeness_test SOURCES rudeness_test.cpp raw_peer.cpp
             LIBRARIES waybill_hosted_node waybill_node waybill_wire waybill_format
                       CapnProto::capnp-rpc CapnProto::kj-async
             LABELS sanitize)
waybill_test(group_reset_test SOURCES group_reset_test.cpp reader_spy.cpp
             LIBRARIES waybill_hosted_node waybill_node)
waybill_test(transfer_test SOURCES transfer_test.cpp transfer_house.cpp
             LIBRARIES waybill_hosted_node waybill_node
             LABELS sanitize)
waybill_test(limits_test
             SOURCES limits_test.cpp limits_delivery.cpp limits_flow.cpp limits_http.cpp limits_links.cpp limits_net.cpp
                     limits_partitions.cpp limits_policy.cpp limits_storage.cpp limits_support.cpp
                     limits_users.cpp limits_amqp.cpp amqp_peer.cpp raw_peer.cpp reader_spy.cpp
             LIBRARIES waybill_amqp_rules waybill_hosted_node waybill_node waybill_wire waybill_format
                       CapnProto::capnp-rpc CapnProto::kj-async)
waybill_test(extensions_test
             SOURCES extensions_test.cpp listeners_test.cpp limits_support.cpp raw_peer.cpp
             LIBRARIES waybill_hosted_node waybill_node waybill_wire waybill_format
                       CapnProto::capnp-rpc CapnProto::kj-async
             LABELS sanitize)
waybill_test(consumers_test
             SOURCES consumers_test.cpp limits_support.cpp raw_peer.cpp
             LIBRARIES waybill_hosted_node waybill_node waybill_wire waybill_format
                       CapnProto::capnp-rpc CapnProto::kj-async
             LABELS sanitize)
set_target_properties(limits_test PROPERTIES UNITY_BUILD_BATCH_SIZE 16)
waybill_test(amqp_test
             SOURCES amqp_test.cpp amqp_peer.cpp limits_support.cpp raw_peer.cpp ../amqp/fuzz/frame_seeds.cpp
             LIBRARIES waybill_amqp_rules waybill_hosted_node waybill_node waybill_wire waybill_format
                       CapnProto::capnp-rpc CapnProto::kj-async
             LABELS sanitize)
waybill_test(access_test SOURCES access_test.cpp certificates_test.cpp
             LIBRARIES waybill_hosted_node waybill_node waybill_tls waybill_wire waybill_format
                       CapnProto::capnp-rpc CapnProto::kj-async
             LABELS sanitize)
waybill_test(node_stats_test SOURCES node_stats_test.cpp
             LIBRARIES waybill_hosted_node waybill_node)
waybill_test(stop_test SOURCES stop_test.cpp LIBRARIES waybill_hosted_node waybill_node
             LABELS sanitize)
waybill_test(http_front_test SOURCES http_front_test.cpp figures_test.cpp LIBRARIES waybill_hosted_node waybill_node
             LABELS sanitize)
waybill_test(answers_test SOURCES answers_test.cpp LIBRARIES waybill_hosted_node waybill_node)
waybill_test(openings_test SOURCES openings_test.cpp raw_peer.cpp
             LIBRARIES waybill_hosted_node waybill_node waybill_wire waybill_format
                       CapnProto::capnp-rpc CapnProto::kj-async)
waybill_test(compression_test SOURCES compression_test.cpp limits_support.cpp raw_peer.cpp
             LIBRARIES waybill_hosted_node waybill_node waybill_wire waybill_format
                       CapnProto::capnp-rpc CapnProto::kj-async
             LABELS sanitize)
waybill_test(topic_retention_test SOURCES retention_test.cpp LIBRARIES waybill_hosted_node waybill_node
             LABELS sanitize)
waybill_test(trace_test SOURCES trace_test.cpp LIBRARIES waybill_hosted_node waybill_node
             LABELS sanitize)
waybill_test(origin_test SOURCES origin_test.cpp LIBRARIES waybill_hosted_node waybill_node
             LABELS sanitize)
waybill_test(queue_test SOURCES queue_test.cpp LIBRARIES waybill_hosted_node waybill_node
             LABELS sanitize)
