waybill_test(client_test
  SOURCES producer_test.cpp producer_trouble_test.cpp consumer_test.cpp connection_test.cpp
          local_queue_test.cpp credit_pace_test.cpp receipts_test.cpp routing_test.cpp own_books_test.cpp
          replace_file_test.cpp waiting_test.cpp browse_test.cpp transport_test.cpp node_directory_test.cpp
          wire_codec_test.cpp call_stream_test.cpp producer_window_test.cpp
          ${PROJECT_SOURCE_DIR}/tests/support/fake_depot.cpp
          ${PROJECT_SOURCE_DIR}/tests/support/fake_depot_server.cpp
          ${PROJECT_SOURCE_DIR}/tests/support/fake_depot_state.cpp
  LIBRARIES waybill_client waybill_tls waybill_fault_env waybill_wire waybill_format CapnProto::capnp-rpc CapnProto::kj-async)
