# The rules of the scripts. The brokers themselves are measured by hand: `run --help`.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME peers_table
         COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/table_test.py)
waybill_label(peers_table LABELS peers)
add_test(NAME peers_charts COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/charts_test.py)
waybill_label(peers_charts LABELS peers)
add_test(NAME peers_costs
         COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/costs_test.py)
waybill_label(peers_costs LABELS peers)
add_test(NAME peers_confirm_counts
         COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/confirm_cost_test.py)
waybill_label(peers_confirm_counts LABELS peers)

# What `scale` measures an interceptor with.
add_executable(looking_node looking_node.cpp)
target_link_libraries(looking_node PRIVATE waybill_node)

# Tells `scale` when all partitions of a killed node have a leader again.
add_executable(leader_watch leader_watch.cpp)
target_link_libraries(leader_watch PRIVATE waybill_wire)

# What TLS and users cost: `secured --help`. Its short form shows that the measures work.
add_executable(waybill-connect-bench connect_bench.cpp)
target_link_libraries(waybill-connect-bench PRIVATE waybill_tls waybill_wire CLI11::CLI11)
target_compile_options(waybill-connect-bench PRIVATE ${WAYBILL_LIGHTLY_OPTIMISED})
waybill_program_test(peers_secured
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/secured connect bench --bin ${PROJECT_BINARY_DIR}/apps
          --rounds 1 --clients 200 --seconds 0.2
  PROGRAMS waybilld waybill waybill-connect-bench LABELS peers)

# What transactions and filters cost: `messaging --help`. Likewise.
waybill_program_test(peers_messaging
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/messaging --bin ${PROJECT_BINARY_DIR}/apps --rounds 1 --seconds 0.2
  PROGRAMS waybilld waybill LABELS peers)

# The native load of `transactions`.
add_executable(waybill-transaction-driver transaction_driver.cpp)
target_link_libraries(waybill-transaction-driver PRIVATE waybill_client)

# What temporary queues, RPC and basic.get cost: `amqp-small --help`. Likewise.
waybill_program_test(peers_amqp_small
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/amqp-small --bin ${PROJECT_BINARY_DIR}/apps --brokers one --rounds 1 --count 8
  PROGRAMS waybilld waybill LABELS peers)

# The recorded counts are those of CI's build. Alone, because a busy node hands its work to other threads.
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION MATCHES "^16[.]" AND CMAKE_UNITY_BUILD
   AND CMAKE_BUILD_TYPE STREQUAL RelWithDebInfo AND CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
  waybill_program_test(confirm_cost SERIAL
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/confirm-cost --bin ${PROJECT_BINARY_DIR}/apps --check
    PROGRAMS waybilld waybill LABELS peers)
endif()
