# AMQP 0-9-1: its rules, the gateway with pika, the examples of the manual, other people's tests.
# The gateway on a node whose disk fails is in tests/node.
waybill_test(amqp_rules_test
  SOURCES rules/codec_test.cpp rules/deaths_test.cpp rules/publishing_test.cpp rules/routing_test.cpp
          fuzz/frame_seeds.cpp fuzz/frame_trial.cpp rules/headers_test.cpp
          rules/memory_queue_test.cpp rules/ack_pacer_test.cpp
          rules/policies_test.cpp
  LIBRARIES waybill_amqp_rules waybill_rules LABELS sanitize)

foreach(subject IN ITEMS protocol exclusive vhosts policies limits order queues pitfalls users cluster recovery memory loops tools filters
                         transactions)
  set(labels amqp)
  if(subject MATCHES "vhosts|limits|queues|pitfalls|loops|filters|transactions")
    list(APPEND labels sanitize-node)
  endif()
  waybill_program_test(amqp_${subject}
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/gateway/${subject}_test.py --bin ${PROJECT_BINARY_DIR}/apps
    PROGRAMS waybilld waybill LABELS ${labels})
endforeach()

waybill_program_test(amqp_exclusive_on_rabbitmq
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/gateway/exclusive_test.py --rabbitmq PROGRAMS waybill LABELS amqp)
waybill_program_test(amqp_vhosts_on_rabbitmq
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/gateway/vhosts_test.py --rabbitmq PROGRAMS waybill LABELS amqp)
waybill_program_test(amqp_limits_on_rabbitmq
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/gateway/limits_test.py --rabbitmq PROGRAMS waybill LABELS amqp)
waybill_program_test(amqp_protocol_on_rabbitmq
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/gateway/protocol_test.py --rabbitmq PROGRAMS waybill LABELS amqp)
waybill_program_test(amqp_order_on_rabbitmq
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/gateway/order_test.py --rabbitmq PROGRAMS waybill LABELS amqp)
# The package also has rabbitmqadmin.
waybill_program_test(amqp_management
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/gateway/management_test.py --bin ${PROJECT_BINARY_DIR}/apps
  PROGRAMS waybilld waybill LABELS amqp sanitize-node)
waybill_program_test(amqp_monitors
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/gateway/monitors_test.py --bin ${PROJECT_BINARY_DIR}/apps
  PROGRAMS waybilld waybill LABELS amqp sanitize-node)
waybill_program_test(amqp_management_on_rabbitmq
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/gateway/management_test.py --rabbitmq PROGRAMS waybill LABELS amqp)
waybill_program_test(amqp_move
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/gateway/move_test.py --bin ${PROJECT_BINARY_DIR}/apps
  PROGRAMS waybilld waybill LABELS amqp)

waybill_program_test(amqp_queues_four_loops
  COMMAND ${CMAKE_COMMAND} -E env WAYBILLD_NET_LOOPS=4
          ${CMAKE_CURRENT_SOURCE_DIR}/gateway/queues_test.py --bin ${PROJECT_BINARY_DIR}/apps
  PROGRAMS waybilld waybill LABELS amqp)

# A waybilld whose gateways lose messages, for the audit to find. The shipped one has no such switch.
set(batch_of_messages
    _ZN7waybill17batch_of_messagesB5cxx11ERKSt6vectorINS_12message_viewESaIS1_EERKS0_INS_13message_spansESaIS6_EE)
set(batch_with_room _ZN7waybill15batch_with_roomESt17basic_string_viewIcSt11char_traitsIcEE)
add_executable(waybilld-lossy gateway/lossy_gateways.cpp $<TARGET_OBJECTS:waybilld>)
target_compile_definitions(waybilld-lossy PRIVATE BATCH_OF_MESSAGES="${batch_of_messages}"
                                                  BATCH_WITH_ROOM="${batch_with_room}")
target_link_options(waybilld-lossy PRIVATE LINKER:--wrap=${batch_of_messages},--wrap=${batch_with_room})
target_link_libraries(waybilld-lossy PRIVATE waybill_node waybill_service spdlog::spdlog)
add_dependencies(waybilld-lossy waybilld)
waybill_program_test(amqp_edges
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/gateway/edges_test.py --bin ${PROJECT_BINARY_DIR}/apps
          --lossy $<TARGET_FILE:waybilld-lossy>
  PROGRAMS waybilld waybill waybilld-lossy LABELS amqp)

add_subdirectory(examples)
add_subdirectory(suites)
