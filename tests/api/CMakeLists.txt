# The HTTP API, asked as a program or curl would. Every answer is held against the OpenAPI description.
file(GLOB tests CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *_test.py)
foreach(test IN LISTS tests)
  string(REPLACE _test.py "" subject ${test})
  set(labels api)
  if(NOT subject MATCHES "all_protocols|cluster|compatibility|scale|waiting")
    list(APPEND labels sanitize-node)
  endif()
  waybill_program_test(api_${subject}
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${test} --bin ${PROJECT_BINARY_DIR}/apps
    PROGRAMS waybilld waybill LABELS ${labels})
endforeach()
