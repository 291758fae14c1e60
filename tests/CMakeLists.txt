# The functions that add tests, and the folders that have them. tiers.cmake says when a test runs.
include(tiers.cmake)
set(WAYBILL_TEST_SEED 1 CACHE STRING "The seed of every random test that ctest runs")

# Most tests have little to compute and much to compile, so the optimiser sees only those that do
# compute. A debug build keeps its own level for these, unless sanitizers slow them down.
set(WAYBILL_UNOPTIMISED -O0)
set(WAYBILL_LIGHTLY_OPTIMISED $<$<OR:$<NOT:$<CONFIG:Debug>>,$<BOOL:${WAYBILL_SANITIZE}>>:-O1>)
add_compile_options($<$<NOT:$<CONFIG:Debug>>:-g0>)

add_library(waybill_catch INTERFACE)
target_link_libraries(waybill_catch INTERFACE waybill_options Catch2::Catch2)
if(Catch2_VERSION VERSION_GREATER_EQUAL 3)
  target_include_directories(waybill_catch INTERFACE support/catch3)
endif()

add_library(waybill_test_main STATIC support/main.cpp)
target_link_libraries(waybill_test_main PUBLIC waybill_catch)
target_compile_options(waybill_test_main PRIVATE -Og)

set(common_headers <catch2/catch.hpp> <condition_variable> <deque> <filesystem> <fstream> <future>
                   <map> <optional> <set> <span> <thread> <variant>)
waybill_precompile(catch HEADERS ${common_headers} LIBRARIES waybill_catch
                   OPTIONS ${WAYBILL_UNOPTIMISED})
waybill_precompile(optimised_catch HEADERS ${common_headers} LIBRARIES waybill_catch
                   OPTIONS ${WAYBILL_LIGHTLY_OPTIMISED})
waybill_precompile(caf_catch HEADERS <caf/all.hpp> ${common_headers}
                   LIBRARIES CAF::core waybill_catch OPTIONS ${WAYBILL_UNOPTIMISED})

# What ./check and ./check --sanitize build: the programs of the tests with the labels `quick`,
# `sanitize` and `sanitize-node`. The last is for tests that need actors or a whole node.
add_custom_target(quick_tests)
add_custom_target(sanitized_tests)
add_custom_target(sanitized_node_tests)
set(WAYBILL_SANITIZED_FOLDERS nouns rules storage storage_faults fault_env client)

# waybill_label(TEST [SERIAL] [LABELS label…] [TIMEOUT seconds]): what every test of ours has. A
# test that prints SKIPPED counts as skipped, which ./check does not accept. SERIAL: not beside
# others. TIMEOUT ends what hangs, and leaves a slow machine several times what a test takes.
function(waybill_label test)
  cmake_parse_arguments(T "SERIAL" "TIMEOUT" "LABELS" ${ARGN})
  if(NOT T_TIMEOUT)
    set(T_TIMEOUT 300)
  endif()
  if(WAYBILL_SANITIZE OR test IN_LIST WAYBILL_BUSY_TESTS)
    math(EXPR T_TIMEOUT "${T_TIMEOUT} * 3")
  endif()
  if(test IN_LIST WAYBILL_QUICK_TESTS)
    list(APPEND T_LABELS quick)
  endif()
  if(test IN_LIST WAYBILL_PARALLEL_TESTS)
    set_tests_properties(${test} PROPERTIES PROCESSORS 2 COST 200)
  elseif(test IN_LIST WAYBILL_SLOW_TESTS)
    set_tests_properties(${test} PROPERTIES COST 100)
  endif()
  set_tests_properties(${test} PROPERTIES TIMEOUT ${T_TIMEOUT} LABELS "${T_LABELS}"
                       SKIP_REGULAR_EXPRESSION SKIPPED RUN_SERIAL "${T_SERIAL}"
                       ENVIRONMENT_MODIFICATION WAYBILL_TEST_SEED=set:${WAYBILL_TEST_SEED})
  set_property(GLOBAL APPEND PROPERTY WAYBILL_ALL_TESTS ${test})
endfunction()

# waybill_program_test(NAME [SERIAL] COMMAND word… PROGRAMS target… [LABELS label…] [TIMEOUT
# seconds]): a test that runs programs of ours, such as a script; those of PROGRAMS are what it needs.
function(waybill_program_test name)
  cmake_parse_arguments(T "SERIAL" "TIMEOUT" "COMMAND;PROGRAMS;LABELS" ${ARGN})
  if(name IN_LIST WAYBILL_BUSY_TESTS)
    list(POP_FRONT T_COMMAND program)
    if(TARGET ${program})
      set(program $<TARGET_FILE:${program}>)
    endif()
    list(PREPEND T_COMMAND nice ${program})
  endif()
  add_test(NAME ${name} COMMAND ${T_COMMAND})
  if(T_PROGRAMS AND name IN_LIST WAYBILL_QUICK_TESTS)
    add_dependencies(quick_tests ${T_PROGRAMS})
  endif()
  if("sanitize" IN_LIST T_LABELS)
    add_dependencies(sanitized_tests ${T_PROGRAMS})
  elseif("sanitize-node" IN_LIST T_LABELS)
    add_dependencies(sanitized_node_tests ${T_PROGRAMS})
  endif()
  set(options TIMEOUT ${T_TIMEOUT} LABELS ${T_LABELS})
  if(T_SERIAL)
    list(APPEND options SERIAL)
  endif()
  waybill_label(${name} ${options})
endfunction()

# waybill_test(NAME [SERIAL] [OPTIMISED] [PROGRAM program] SOURCES file… [LIBRARIES target…] [LABELS
# label…] [TIMEOUT seconds]): Catch2 test cases, as one ctest test. Its folder's name is a label too;
# those of the folders above have the label `sanitize`. OPTIMISED: the test's own code computes.
# PROGRAM: the cases go into a program that other tests share. A unity build compiles it as one unit,
# so that templates are instantiated once; names in its files' anonymous namespaces must differ.
function(waybill_test name)
  cmake_parse_arguments(T "SERIAL;OPTIMISED" "PROGRAM;TIMEOUT" "SOURCES;LIBRARIES;LABELS" ${ARGN})
  set(program ${name})
  set(filter)
  if(T_PROGRAM)
    set(program ${T_PROGRAM})
    waybill_filter_by_files(filter ${T_SOURCES})
    add_custom_target(${name})
    add_dependencies(${name} ${program})
  endif()
  if(NOT TARGET ${program})
    add_executable(${program})
    target_link_libraries(${program} PRIVATE waybill_test_main)
    if(T_PROGRAM)
      set_target_properties(${program} PROPERTIES UNITY_BUILD_BATCH_SIZE 0)
    endif()
    # Which headers it wants precompiled shows in what it is linked with, once all of that is said.
    cmake_language(EVAL CODE
      "cmake_language(DEFER CALL waybill_compile_as_test [[${program}]] ${T_OPTIMISED})")
  endif()
  target_sources(${program} PRIVATE ${T_SOURCES})
  target_link_libraries(${program} PRIVATE ${T_LIBRARIES})

  get_filename_component(folder ${CMAKE_CURRENT_SOURCE_DIR} NAME)
  list(APPEND T_LABELS ${folder})
  if(folder IN_LIST WAYBILL_SANITIZED_FOLDERS)
    list(APPEND T_LABELS sanitize)
  endif()
  list(REMOVE_DUPLICATES T_LABELS)
  set(options TIMEOUT ${T_TIMEOUT} LABELS ${T_LABELS})
  if(T_SERIAL)
    list(APPEND options SERIAL)
  endif()
  waybill_program_test(${name} COMMAND ${program} --rng-seed ${WAYBILL_TEST_SEED} ${filter}
                       PROGRAMS ${program} ${options})
endfunction()

# Sets `result` to the arguments with which Catch2 runs the cases of these files and no others.
function(waybill_filter_by_files result)
  set(tags)
  foreach(source IN LISTS ARGN)
    get_filename_component(stem ${source} NAME_WE)
    file(STRINGS ${source} cases REGEX "^TEST_CASE" LIMIT_COUNT 1)
    if(stem MATCHES "_test$" OR cases)
      list(APPEND tags "[#${stem}]")
    endif()
  endforeach()
  list(JOIN tags "," tags)
  set(${result} --filenames-as-tags ${tags} PARENT_SCOPE)
endfunction()

# Gives `target` a test's optimisation level, and the precompiled headers that go with it.
function(waybill_compile_as_test target optimised)
  get_target_property(libraries ${target} LINK_LIBRARIES)
  list(FILTER libraries INCLUDE REGEX "^(CAF::core|waybill_(node_config|actors|rpc|node|hosted_node))$")
  set(level ${WAYBILL_UNOPTIMISED})
  if(optimised)
    set(level ${WAYBILL_LIGHTLY_OPTIMISED})
    set(headers optimised_catch)
  elseif(libraries)
    set(headers caf_catch)
  else()
    set(headers catch)
  endif()
  target_compile_options(${target} PRIVATE ${level})
  waybill_use_precompiled(${target} ${headers})
endfunction()

add_subdirectory(support)
add_subdirectory(unit)
add_subdirectory(architecture)
add_subdirectory(docs)
add_subdirectory(coordination)
add_subdirectory(node)
add_subdirectory(system)
add_subdirectory(backup)
add_subdirectory(amqp)
add_subdirectory(kafka)
add_subdirectory(filter)
add_subdirectory(api)
add_subdirectory(console)
add_subdirectory(ends)
add_subdirectory(orders)
add_subdirectory(simulation)
add_subdirectory(chaos)
add_subdirectory(model)
add_subdirectory(peers)
add_subdirectory(install)
add_subdirectory(containers)
add_subdirectory(long)

waybill_check_tiers()
