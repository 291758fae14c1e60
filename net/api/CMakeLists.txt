# The HTTP API below /v1, and the console's files. Each folder adds its sources.
add_library(waybill_api STATIC)
target_link_libraries(waybill_api
  PUBLIC waybill_http
  PRIVATE waybill_openapi waybill_admin waybill_client waybill_access waybill_frontend waybill_tls)

target_sources(waybill_api PRIVATE call.cpp credentials.cpp description.cpp encodings.cpp export.cpp live.cpp
               pages.cpp principal.cpp problem.cpp service.cpp session.cpp)
add_subdirectory(commands)
add_subdirectory(management)
add_subdirectory(messages)
add_subdirectory(openapi)
add_subdirectory(overview)
waybill_units(waybill_api PRECOMPILED json COLD rest "^(description|export|pages)[.]" HOT messages "^[^/]+$|^messages/")

include(embed)
include(${PROJECT_SOURCE_DIR}/apps/console/pages.cmake)
waybill_console(waybill_api)
