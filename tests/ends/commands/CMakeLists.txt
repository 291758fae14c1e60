# The commands of both ends as users call them, and the recipes of docs/outbox.md. The scripts name
# Debian's Python themselves, which has pika and psycopg2.
add_custom_command(OUTPUT page_program.cpp
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/page_program.py page_program.cpp
  DEPENDS page_program.py ${PROJECT_SOURCE_DIR}/docs/outbox.md VERBATIM)
add_executable(waybill-ends-page ${CMAKE_CURRENT_BINARY_DIR}/page_program.cpp)
target_link_libraries(waybill-ends-page PRIVATE waybill_sqlite waybill_postgresql)
target_compile_options(waybill-ends-page PRIVATE ${WAYBILL_UNOPTIMISED})

waybill_program_test(ends_recipes
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/recipes_test.py --bin ${PROJECT_BINARY_DIR}/apps
          --page-program $<TARGET_FILE:waybill-ends-page>
  PROGRAMS waybilld waybill waybill-ends-page LABELS ends)
foreach(subject IN ITEMS worker post tables postgresql container)
  waybill_program_test(ends_${subject}_commands
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/${subject}_test.py --bin ${PROJECT_BINARY_DIR}/apps
    PROGRAMS waybilld waybill LABELS ends)
endforeach()
