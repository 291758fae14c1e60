# The page of limits, amounts and times as people write them, names that are near a mistyped one, and
# texts for a terminal, without CAF: what rules, their tests and the command line need.
add_library(waybill_limits STATIC amounts.cpp limit_values.cpp limits.cpp limits_doors.cpp moments.cpp nearest.cpp wrap.cpp
  memory_plan.cpp)
target_link_libraries(waybill_limits PUBLIC waybill_nouns)
waybill_units(waybill_limits)

add_library(waybill_config STATIC
  command_line.cpp config_file.cpp node_config.cpp node_config_text.cpp options.cpp values.cpp
  advertised.cpp environment.cpp)
target_link_libraries(waybill_config PUBLIC waybill_limits CAF::core PRIVATE waybill_rules)
target_compile_definitions(waybill_config PRIVATE WAYBILL_VERSION="${PROJECT_VERSION}")
# node_config instantiates the actors' scheduler.
waybill_units(waybill_config PRECOMPILED_HOT caf HOT system "^node_config")
