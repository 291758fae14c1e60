# Random mixes of features on real nodes: README.md.
set(apps ${PROJECT_BINARY_DIR}/apps)

# The oracle must be able to fail, and a failure to be shrunk and printed.
waybill_program_test(model_oracle COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/oracle_test.py LABELS model)
waybill_program_test(model_shrinking COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/shrinking_test.py --bin ${apps}
                     PROGRAMS waybilld waybill LABELS model)

# The short form of the run `model` of tests/long. No run starts after a minute.
waybill_program_test(model_test SERIAL
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run --bin ${apps} --seed ${WAYBILL_TEST_SEED} --runs 20 --minutes 1 --shrink-minutes 1
  PROGRAMS waybilld waybill LABELS model TIMEOUT 600) # one that finds something must live to say what
