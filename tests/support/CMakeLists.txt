# What tests of several folders share.
add_library(waybill_fault_env STATIC fault_disk.cpp fault_trace.cpp fault_env.cpp
            fault_env_files.cpp)
target_link_libraries(waybill_fault_env PUBLIC waybill_nouns leveldb::leveldb)
target_compile_options(waybill_fault_env PRIVATE $<$<BOOL:${WAYBILL_SANITIZE}>:-O1>)
# A ZooKeeper server of a test's own.
add_library(waybill_zookeeper_server STATIC zookeeper_server.cpp)
target_link_libraries(waybill_zookeeper_server PUBLIC waybill_options)
