# A cluster that suffers all that a cluster may suffer, and must lose nothing: README.md.
add_compile_options(-Og) # most of these programs is CLI11 and JSON, which are slow to optimise
add_library(waybill_chaos_history STATIC history.cpp check_tools.cpp checks.cpp delivery_checks.cpp)
target_link_libraries(waybill_chaos_history PUBLIC waybill_options)
target_compile_options(waybill_chaos_history PRIVATE ${WAYBILL_LIGHTLY_OPTIMISED})
add_executable(waybill-chaos-load load.cpp workload.cpp consumers.cpp leader_watch.cpp tally.cpp)
target_link_libraries(waybill-chaos-load PRIVATE waybill_chaos_history waybill_client CLI11::CLI11
                      nlohmann_json::nlohmann_json)
add_executable(waybill-silent-consumer silent_consumer.cpp)
target_link_libraries(waybill-silent-consumer PRIVATE waybill_client)
add_executable(waybill-check-history check_history.cpp)
target_link_libraries(waybill-check-history PRIVATE waybill_chaos_history CLI11::CLI11
                      nlohmann_json::nlohmann_json)
add_executable(waybill-compare-stores compare_stores.cpp)
target_link_libraries(waybill-compare-stores PRIVATE waybill_storage CLI11::CLI11)
add_library(waybill-machine-faults MODULE sync_faults.cpp clock_faults.cpp disk_faults.cpp)
target_link_libraries(waybill-machine-faults PRIVATE waybill_options ${CMAKE_DL_LIBS})

# The checks must be able to fail, and the tool to read its own plans.
waybill_test(chaos_checks SOURCES checks_test.cpp LIBRARIES waybill_chaos_history)
find_package(Python3 REQUIRED COMPONENTS Interpreter)
foreach(subject IN ITEMS plan stalls report client_record)
  add_test(NAME chaos_${subject}
           COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/${subject}_test.py)
  waybill_label(chaos_${subject} LABELS chaos)
endforeach()

add_test(NAME chaos_machine_faults
         COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/machine_faults_test.py
                 $<TARGET_FILE:waybill-machine-faults>)
waybill_label(chaos_machine_faults LABELS chaos)
waybill_test(chaos_compare_stores
             SOURCES compare_stores_test.cpp ../unit/storage/store_fixture.cpp
             LIBRARIES waybill_storage waybill_fault_env)
target_compile_definitions(
  chaos_compare_stores PRIVATE WAYBILL_COMPARE_STORES="$<TARGET_FILE:waybill-compare-stores>")
add_dependencies(chaos_compare_stores waybill-compare-stores)

# The short form of the run `chaos` of tests/long.
set(programs waybilld waybill waybill-chaos-load waybill-check-history waybill-compare-stores
             waybill-silent-consumer waybill-machine-faults)
set(WAYBILL_CHAOS_PROGRAMS ${programs} PARENT_SCOPE)
waybill_program_test(chaos_test SERIAL
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run --bin ${PROJECT_BINARY_DIR} --seconds 30 --seed ${WAYBILL_TEST_SEED}
          --rate 500 --lines 200000
  PROGRAMS ${programs}
  LABELS system TIMEOUT 900) # one that finds something must live to say what
