# The HTTP API below /v1, and the console's files. Each folder adds its sources, as one unit.
add_library(waybill_api STATIC)
target_link_libraries(waybill_api
  PUBLIC waybill_http
  PRIVATE waybill_openapi waybill_admin waybill_client waybill_access waybill_frontend waybill_tls)

# waybill_api_sources(UNIT file…)
function(waybill_api_sources unit)
  list(TRANSFORM ARGN PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
  target_sources(waybill_api PRIVATE ${ARGN})
  set_source_files_properties(${ARGN} TARGET_DIRECTORY waybill_api PROPERTIES UNITY_GROUP ${unit})
endfunction()

waybill_api_sources(core call.cpp credentials.cpp description.cpp encodings.cpp export.cpp live.cpp
                    principal.cpp problem.cpp service.cpp session.cpp)
waybill_api_sources(pages pages.cpp)
add_subdirectory(commands)
add_subdirectory(management)
add_subdirectory(messages)
add_subdirectory(openapi)
add_subdirectory(overview)
waybill_units(waybill_api COLD pages "^pages" HOT core "^[^/]+$" HOT messages "^messages/")

include(embed)
include(${PROJECT_SOURCE_DIR}/apps/console/pages.cmake)
waybill_console(waybill_api)
