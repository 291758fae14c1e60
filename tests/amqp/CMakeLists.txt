# AMQP 0-9-1: its rules, the gateway with pika, the examples of the manual, other people's tests.
# The gateway on a node whose disk fails is in tests/node.
waybill_test(amqp_rules_test
  SOURCES rules/codec_test.cpp rules/deaths_test.cpp rules/publishing_test.cpp rules/routing_test.cpp
          fuzz/frame_seeds.cpp fuzz/frame_trial.cpp
  LIBRARIES waybill_amqp_rules waybill_rules LABELS sanitize)

foreach(subject IN ITEMS queues pitfalls users cluster)
  set(labels amqp)
  if(subject MATCHES "queues|pitfalls")
    list(APPEND labels sanitize)
  endif()
  waybill_program_test(amqp_${subject}
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/gateway/${subject}_test.py --bin ${PROJECT_BINARY_DIR}/apps
    PROGRAMS waybilld waybill LABELS ${labels})
endforeach()

add_subdirectory(examples)
add_subdirectory(suites)
