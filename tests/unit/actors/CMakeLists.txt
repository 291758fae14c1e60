waybill_test(failures_test PROGRAM local_actor_tests SOURCES failures_test.cpp LIBRARIES waybill_actors)
waybill_test(pass_on_test PROGRAM local_actor_tests SOURCES pass_on_test.cpp)
waybill_test(partition_supervisor_test PROGRAM local_actor_tests
  SOURCES partition_supervisor_test.cpp LIBRARIES waybill_fault_env)
waybill_test(delivery_pump_test PROGRAM local_actor_tests
  SOURCES delivery_pump_test.cpp LIBRARIES waybill_format CapnProto::capnp)
waybill_test(link_outages_test PROGRAM local_actor_tests SOURCES link_outages_test.cpp)
waybill_test(lost_lists_test PROGRAM local_actor_tests SOURCES lost_lists_test.cpp)
waybill_test(partition_loads_test PROGRAM local_actor_tests SOURCES partition_loads_test.cpp)
waybill_test(cluster_picture_test PROGRAM local_actor_tests SOURCES cluster_picture_test.cpp)

# Those that use replica_scene.hpp.
waybill_test(replica_follower_test PROGRAM replica_tests
  SOURCES replica_follower_test.cpp ${PROJECT_SOURCE_DIR}/tests/unit/storage/store_fixture.cpp
  LIBRARIES waybill_actors waybill_fault_env)
waybill_test(partition_leader_test PROGRAM replica_tests
  SOURCES partition_leader_test.cpp LIBRARIES leveldb::leveldb)
waybill_test(storage_reader_test PROGRAM replica_tests SOURCES storage_reader_test.cpp)
waybill_test(storage_writer_test PROGRAM replica_tests SOURCES storage_writer_test.cpp)
waybill_test(story_reader_test PROGRAM replica_tests
  SOURCES story_reader_test.cpp browse_reader_test.cpp LIBRARIES waybill_format CapnProto::capnp)

waybill_test(links_test PROGRAM link_tests
  SOURCES far_actors_test.cpp link_hub_test.cpp link_tls_test.cpp LIBRARIES waybill_actors waybill_tls LABELS sanitize-node)
waybill_test(alarm_desk_test PROGRAM link_tests SOURCES alarm_desk_test.cpp LABELS sanitize-node)

# Each actor by itself, under CAF's test scheduler and its clock.
waybill_test(actors_alone_test PROGRAM single_actor_tests
  SOURCES producer_session_alone_test.cpp consumer_session_alone_test.cpp leader_alone_test.cpp
          supervisor_alone_test.cpp
  LIBRARIES waybill_actors waybill_fault_env LABELS sanitize-node)
waybill_test(crossing_test PROGRAM single_actor_tests SOURCES crossing_test.cpp LABELS sanitize-node)
target_compile_definitions(single_actor_tests PRIVATE
  WAYBILL_SAMPLES="${PROJECT_SOURCE_DIR}/tests/format/samples")
waybill_test(user_records_test SOURCES user_records_test.cpp LIBRARIES waybill_access)
