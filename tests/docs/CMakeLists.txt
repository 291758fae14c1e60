# The manual against the tree, and against the programs.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
waybill_program_test(docs_references
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/references.py ${PROJECT_SOURCE_DIR}
  LABELS docs)
waybill_program_test(docs_references_self_test
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/references_test.py LABELS docs)
waybill_program_test(docs_alarms_page
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/alarms_page.py ${PROJECT_SOURCE_DIR}
  LABELS docs)
waybill_program_test(docs_alarms_page_self_test
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/alarms_page_test.py LABELS docs)
waybill_program_test(docs_tutorial
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/tutorial_test.py --bin ${PROJECT_BINARY_DIR}/apps
  PROGRAMS waybilld waybill LABELS system)
waybill_program_test(docs_examples
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/examples_test.py --bin ${PROJECT_BINARY_DIR}/apps
  PROGRAMS waybilld waybill LABELS system)
waybill_program_test(docs_commands
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/commands_test.py --bin ${PROJECT_BINARY_DIR}/apps
  PROGRAMS waybill LABELS system)
waybill_program_test(docs_clients
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/clients_test.py --bin ${PROJECT_BINARY_DIR}/apps
  PROGRAMS waybilld waybill LABELS system)
