# The console in Chromium, on a cluster. The pictures of its screens are left in this folder of the build.
if(WAYBILL_CONSOLE)
  waybill_program_test(console SERIAL
    COMMAND ${CMAKE_COMMAND} -E env WAYBILL_CONSOLE_TOOLS=${CMAKE_CURRENT_BINARY_DIR}/tools
            ${PROJECT_SOURCE_DIR}/apps/console/tools test --bin ${PROJECT_BINARY_DIR}/apps
            --pictures ${CMAKE_CURRENT_BINARY_DIR}/pictures
    PROGRAMS waybilld waybill LABELS console TIMEOUT 1200)
endif()
