# Catch2's main is slow to compile: once for all.
add_library(waybill_test_main STATIC support/main.cpp)
target_link_libraries(waybill_test_main PUBLIC waybill_options Catch2::Catch2)

# What ./check --sanitize builds and runs: every test with the label `sanitize`.
add_custom_target(sanitized_tests)
set(WAYBILL_SANITIZED_FOLDERS nouns rules storage storage_faults fault_env client)

# waybill_label(TEST [SERIAL] [LABELS label…] [TIMEOUT seconds]): what every test of ours has. A
# test that prints SKIPPED counts as skipped, which ./check does not accept. SERIAL: not beside
# others. TIMEOUT ends what hangs, and leaves a slow machine several times what a test takes.
function(waybill_label test)
  cmake_parse_arguments(T "SERIAL" "TIMEOUT" "LABELS" ${ARGN})
  if(NOT T_TIMEOUT)
    set(T_TIMEOUT 300)
  endif()
  if(WAYBILL_SANITIZE)
    math(EXPR T_TIMEOUT "${T_TIMEOUT} * 3")
    # Sanitizers look for other mistakes than the histories do: a third of these, of every kind.
    set_tests_properties(${test} PROPERTIES ENVIRONMENT WAYBILL_HISTORIES_PERCENT=33)
  endif()
  set_tests_properties(${test} PROPERTIES TIMEOUT ${T_TIMEOUT} LABELS "${T_LABELS}"
                       SKIP_REGULAR_EXPRESSION SKIPPED RUN_SERIAL "${T_SERIAL}")
endfunction()

# waybill_test(NAME [SERIAL] SOURCES file… LIBRARIES target… [LABELS label…] [TIMEOUT seconds]): a
# Catch2 program, one ctest test. Its folder's name is a label too; those of the folders above have
# the label `sanitize`.
function(waybill_test name)
  cmake_parse_arguments(T "SERIAL" "TIMEOUT" "SOURCES;LIBRARIES;LABELS" ${ARGN})
  add_executable(${name} ${T_SOURCES})
  target_link_libraries(${name} PRIVATE waybill_test_main ${T_LIBRARIES})
  add_test(NAME ${name} COMMAND ${name})
  get_filename_component(folder ${CMAKE_CURRENT_SOURCE_DIR} NAME)
  list(APPEND T_LABELS ${folder})
  if(folder IN_LIST WAYBILL_SANITIZED_FOLDERS)
    list(APPEND T_LABELS sanitize)
  endif()
  list(REMOVE_DUPLICATES T_LABELS)
  if("sanitize" IN_LIST T_LABELS)
    add_dependencies(sanitized_tests ${name})
  endif()
  set(options TIMEOUT ${T_TIMEOUT} LABELS ${T_LABELS})
  if(T_SERIAL)
    list(APPEND options SERIAL)
  endif()
  waybill_label(${name} ${options})
  # Which headers it wants precompiled shows in what it is linked with, once all of that is said.
  cmake_language(EVAL CODE "cmake_language(DEFER CALL waybill_precompile_test [[${name}]])")
endfunction()

function(waybill_precompile_test name)
  get_target_property(own ${name} PRECOMPILE_HEADERS)
  if(own)
    return()
  endif()
  get_target_property(libraries ${name} LINK_LIBRARIES)
  set(headers catch)
  foreach(library CAF::core waybill_config waybill_actors waybill_rpc waybill_node)
    if(library IN_LIST libraries)
      set(headers caf_catch)
      target_compile_options(${name} PRIVATE ${WAYBILL_UNOPTIMISED})
    endif()
  endforeach()
  waybill_use_precompiled(${name} ${headers})
endfunction()

# waybill_program_test(NAME [SERIAL] COMMAND word… PROGRAMS target… [LABELS label…] [TIMEOUT
# seconds]): a test that runs programs of ours, such as a script; those of PROGRAMS are what it needs.
function(waybill_program_test name)
  cmake_parse_arguments(T "SERIAL" "TIMEOUT" "COMMAND;PROGRAMS;LABELS" ${ARGN})
  add_test(NAME ${name} COMMAND ${T_COMMAND})
  if("sanitize" IN_LIST T_LABELS)
    add_dependencies(sanitized_tests ${T_PROGRAMS})
  endif()
  set(options TIMEOUT ${T_TIMEOUT} LABELS ${T_LABELS})
  if(T_SERIAL)
    list(APPEND options SERIAL)
  endif()
  waybill_label(${name} ${options})
endfunction()

add_subdirectory(support)
add_subdirectory(unit)
add_subdirectory(architecture)
add_subdirectory(docs)
add_subdirectory(coordination)
add_subdirectory(node)
add_subdirectory(system)
add_subdirectory(amqp)
add_subdirectory(api)
add_subdirectory(console)
add_subdirectory(ends)
add_subdirectory(orders)
add_subdirectory(simulation)
add_subdirectory(chaos)
add_subdirectory(peers)
add_subdirectory(install)
