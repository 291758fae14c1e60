# Outbox and inbox, against real databases and a node that runs as a child process.
file(GLOB postgresql_folders /usr/lib/postgresql/*/bin)
find_path(WAYBILL_POSTGRESQL_PROGRAMS initdb HINTS ${postgresql_folders} PATH_SUFFIXES bin)
find_program(WAYBILL_POOLER pgbouncer PATHS /usr/sbin)

add_library(waybill_ends_support STATIC support.cpp forgetful_disk.cpp)
target_link_libraries(waybill_ends_support PUBLIC waybill_databases)
target_compile_options(waybill_ends_support PRIVATE ${WAYBILL_UNOPTIMISED})
target_compile_definitions(waybill_ends_support PRIVATE
  WAYBILL_NODE_PROGRAM="$<TARGET_FILE:waybilld>"
  WAYBILL_POSTGRESQL_PROGRAMS="${WAYBILL_POSTGRESQL_PROGRAMS}"
  WAYBILL_POOLER_PROGRAM="${WAYBILL_POOLER}")

add_subdirectory(bench)
add_subdirectory(commands)

waybill_test(inbox_test SOURCES tables_test.cpp inbox_test.cpp inbox_failures_test.cpp
             LIBRARIES waybill_ends_support)
waybill_test(outbox_test SOURCES outbox_support.cpp outbox_test.cpp outbox_failures_test.cpp
             LIBRARIES waybill_ends_support)
