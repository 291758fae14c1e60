waybill_test(store_test OPTIMISED SOURCES store_fixture.cpp store_test.cpp store_drop_test.cpp
             store_truncate_test.cpp store_damage_test.cpp store_unreadable_test.cpp store_crash_test.cpp store_threads_test.cpp
             generation_test.cpp entries_codec_test.cpp store_fill_test.cpp store_letters_test.cpp store_room_test.cpp
             store_space_test.cpp
             LIBRARIES waybill_storage waybill_fault_env leveldb::leveldb)
set_source_files_properties(store_fill_test.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
waybill_test(segments_test OPTIMISED SOURCES store_fixture.cpp segment_scan_test.cpp segment_crash_test.cpp
             segment_damage_test.cpp segment_room_test.cpp machine_disk_test.cpp two_formats_test.cpp job_queue_test.cpp
             LIBRARIES waybill_storage waybill_fault_env leveldb::leveldb)
