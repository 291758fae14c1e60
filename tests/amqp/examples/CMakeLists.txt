# The examples of docs/amqp.md. The script names Debian's Python itself, which has the frameworks.
waybill_program_test(amqp_examples
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/examples_test.py --bin ${PROJECT_BINARY_DIR}/apps
          --cache ${PROJECT_BINARY_DIR}/npm-cache
  PROGRAMS waybilld waybill LABELS amqp TIMEOUT 600)
