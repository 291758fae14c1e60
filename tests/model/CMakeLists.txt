# Random mixes of features on real nodes: README.md.
set(apps ${PROJECT_BINARY_DIR}/apps)

add_executable(waybill-settings-table settings_table.cpp)
target_link_libraries(waybill-settings-table PRIVATE waybill_nouns)
set(programs waybilld waybill waybill-settings-table waybill-machine-faults)
set(WAYBILL_MODEL_PROGRAMS ${programs} PARENT_SCOPE)

# The oracle must be able to fail, and a failure to be shrunk and printed.
waybill_program_test(model_oracle COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/oracle_test.py LABELS model)
waybill_program_test(model_twin COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/twin_test.py LABELS model)
waybill_program_test(model_shrinking COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/shrinking_test.py --bin ${apps}
                     PROGRAMS ${programs} LABELS model)
waybill_program_test(model_findings COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/findings_test.py --bin ${apps}
                     PROGRAMS ${programs} LABELS model)

# The short form of the run `model` of tests/long. It makes all its runs, however slow the machine is.
waybill_program_test(model_test SERIAL
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run --bin ${apps} --seed ${WAYBILL_TEST_SEED} --runs 24 --runs-min 24 --shrink-minutes 1
  PROGRAMS ${programs} LABELS model TIMEOUT 900) # one that finds something must live to say what
