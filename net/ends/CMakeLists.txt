# What a relay decides, without I/O: the simulation runs it too.
add_library(waybill_relay_rules STATIC relay_rules.cpp relay_rules_alarms.cpp relay_rules_rows.cpp
  relay_rules_topics.cpp relay_rules_unread.cpp)
target_link_libraries(waybill_relay_rules PUBLIC waybill_nouns)
waybill_units(waybill_relay_rules HOT all .)

# Outbox and inbox. The library knows no database; each driver is a library of its own.
add_library(waybill_ends STATIC
  database.cpp tables.cpp put.cpp headers_json.cpp inbox_table.cpp inbox.cpp
  outbox.cpp outbox_admin.cpp outbox_rows.cpp outbox_writer.cpp
  relay.cpp relay_producers.cpp relay_tables.cpp home.cpp)
target_link_libraries(waybill_ends PUBLIC waybill_client waybill_relay_rules)

if(WAYBILL_SQLITE)
  add_library(waybill_sqlite STATIC sqlite.cpp sqlite_statements.cpp)
  target_link_libraries(waybill_sqlite PUBLIC waybill_ends SQLite3::SQLite3)
endif()
if(WAYBILL_POSTGRESQL)
  add_library(waybill_postgresql STATIC postgresql.cpp call_watchdog.cpp postgresql_values.cpp
    postgresql_connection.cpp)
  target_link_libraries(waybill_postgresql PUBLIC waybill_ends pqxx::pqxx)
  if(pqxx_VERSION VERSION_GREATER_EQUAL 7)
    # It deprecates the calls that it shares with libpqxx 6, which the driver and its tests use.
    target_compile_options(waybill_postgresql PUBLIC $<BUILD_INTERFACE:-Wno-deprecated-declarations>)
  endif()
endif()

# Both drivers, chosen by a text: for this tree's own programs.
if(PROJECT_IS_TOP_LEVEL)
  add_library(waybill_databases STATIC open_database.cpp)
  target_link_libraries(waybill_databases PUBLIC waybill_sqlite waybill_postgresql)
endif()

# These wait for a database.
waybill_units(waybill_ends)
foreach(library waybill_sqlite waybill_postgresql waybill_databases)
  if(TARGET ${library})
    waybill_units(${library})
  endif()
endforeach()
