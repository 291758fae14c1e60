# What a user's own program looks like; tests/system runs them against a node.
add_executable(example_producer producer.cpp)
target_link_libraries(example_producer PRIVATE waybill_client)

add_executable(example_consumer consumer.cpp)
target_link_libraries(example_consumer PRIVATE waybill_client)

add_executable(example_transaction transaction.cpp)
target_link_libraries(example_transaction PRIVATE waybill_client)

# A node with behaviours of its own.
add_executable(example_own_node own_node.cpp)
target_link_libraries(example_own_node PRIVATE waybill_node)

# A node with a protocol of its own.
add_executable(example_line_protocol line_protocol.cpp)
target_link_libraries(example_line_protocol PRIVATE waybill_node)
waybill_cold(example_line_protocol caf)

add_subdirectory(orders)
