waybill_test(config_test
  SOURCES amounts_test.cpp limits_test.cpp moments_test.cpp file_test.cpp hand_over_test.cpp values_test.cpp node_config_test.cpp
          wrap_test.cpp memory_plan_test.cpp
  LIBRARIES waybill_node_config)
target_compile_definitions(config_test PRIVATE WAYBILL_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
