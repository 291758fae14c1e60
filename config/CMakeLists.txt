# The page of limits, amounts and times as people write them, names that are near a mistyped one, and
# texts for a terminal, without CAF: what rules, their tests and the command line need.
add_library(waybill_limits STATIC amounts.cpp limit_values.cpp limits.cpp limits_doors.cpp moments.cpp nearest.cpp wrap.cpp
  ip_network.cpp memory_plan.cpp placement.cpp)
target_link_libraries(waybill_limits PUBLIC waybill_nouns)
waybill_units(waybill_limits HOT patterns "^placement")

add_library(waybill_config STATIC
  command_line.cpp config_file.cpp options.cpp values.cpp
  advertised.cpp environment.cpp gateway_options.cpp)
target_link_libraries(waybill_config PUBLIC waybill_limits)
waybill_units(waybill_config)
