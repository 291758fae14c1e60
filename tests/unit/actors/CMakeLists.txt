waybill_test(failures_test SOURCES failures_test.cpp LIBRARIES waybill_actors)
waybill_test(pass_on_test SOURCES pass_on_test.cpp LIBRARIES waybill_actors)
waybill_test(partition_supervisor_test
  SOURCES partition_supervisor_test.cpp LIBRARIES waybill_actors waybill_fault_env)
waybill_test(replica_follower_test
  SOURCES replica_follower_test.cpp ${PROJECT_SOURCE_DIR}/tests/unit/storage/store_fixture.cpp
  LIBRARIES waybill_actors waybill_fault_env)
waybill_test(partition_leader_test
  SOURCES partition_leader_test.cpp ${PROJECT_SOURCE_DIR}/tests/unit/storage/store_fixture.cpp
  LIBRARIES waybill_actors waybill_fault_env leveldb::leveldb)
waybill_test(delivery_pump_test
  SOURCES delivery_pump_test.cpp LIBRARIES waybill_actors waybill_format CapnProto::capnp)
waybill_test(lost_lists_test
  SOURCES lost_lists_test.cpp LIBRARIES waybill_actors waybill_fault_env)
waybill_test(alarm_desk_test SOURCES alarm_desk_test.cpp LIBRARIES waybill_actors LABELS sanitize)
waybill_test(cluster_picture_test SOURCES cluster_picture_test.cpp LIBRARIES waybill_actors)
waybill_test(crossing_test SOURCES crossing_test.cpp LIBRARIES waybill_actors LABELS sanitize)
waybill_test(links_test
  SOURCES far_actors_test.cpp link_hub_test.cpp link_tls_test.cpp LIBRARIES waybill_actors waybill_tls LABELS sanitize)
waybill_test(storage_reader_test
  SOURCES storage_reader_test.cpp LIBRARIES waybill_actors waybill_fault_env)
waybill_test(story_reader_test
  SOURCES story_reader_test.cpp browse_reader_test.cpp LIBRARIES waybill_actors waybill_fault_env waybill_format CapnProto::capnp)
waybill_test(storage_writer_test
  SOURCES storage_writer_test.cpp ${PROJECT_SOURCE_DIR}/tests/unit/storage/store_fixture.cpp
  LIBRARIES waybill_actors waybill_fault_env)
# Each actor by itself, under CAF's test scheduler and its clock.
waybill_test(actors_alone_test
  SOURCES producer_session_alone_test.cpp consumer_session_alone_test.cpp leader_alone_test.cpp
          supervisor_alone_test.cpp
  LIBRARIES waybill_actors waybill_fault_env LABELS sanitize)
