# The operations' rows, and the OpenAPI document that is generated from them. It needs no node.
add_library(waybill_openapi STATIC
  amqp_operations.cpp command_operations.cpp document.cpp message_operations.cpp operation.cpp overview_operations.cpp
  ../answers/answers.cpp ../answers/overview.cpp)
target_link_libraries(waybill_openapi PUBLIC waybill_admin)
waybill_units(waybill_openapi PRECOMPILED json)

add_executable(waybill-openapi EXCLUDE_FROM_ALL main.cpp)
target_link_libraries(waybill-openapi PRIVATE waybill_openapi)
waybill_cold(waybill-openapi json)
