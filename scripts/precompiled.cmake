# Headers that take seconds to read are read once in a build, and not once per target.

# waybill_precompile(NAME HEADERS <header>… LIBRARIES target… [OPTIONS option…]): a set of headers,
# read once.
function(waybill_precompile name)
  cmake_parse_arguments(P "" "" "HEADERS;LIBRARIES;OPTIONS" ${ARGN})
  # A library needs a source, if only an empty one.
  set(source ${PROJECT_BINARY_DIR}/precompiled/${name}.cpp)
  if(NOT EXISTS ${source})
    file(WRITE ${source} "")
  endif()
  add_library(waybill_precompiled_${name} OBJECT EXCLUDE_FROM_ALL ${source})
  target_link_libraries(waybill_precompiled_${name} PRIVATE waybill_options ${P_LIBRARIES})
  target_compile_options(waybill_precompiled_${name} PRIVATE ${P_OPTIONS})
  target_precompile_headers(waybill_precompiled_${name} PRIVATE ${P_HEADERS})
endfunction()

# waybill_use_precompiled(TARGET NAME): TARGET's sources get the headers of that set. Its options
# must be those of `waybill_options` and of the set; definitions of its own do no harm.
function(waybill_use_precompiled target name)
  if(NOT CMAKE_DISABLE_PRECOMPILE_HEADERS)
    target_precompile_headers(${target} REUSE_FROM waybill_precompiled_${name})
  endif()
endfunction()

# waybill_precompile_product(NAME HEADERS <header>… [OWN <header>…] [LIBRARIES target…]): a set for
# waybill_units. A precompiled header fits one level of optimisation, so cold sources get NAME_cold.
# Our OWN headers are left out when sources are compiled one by one: precompiling hides warnings and
# missing includes.
function(waybill_precompile_product name)
  cmake_parse_arguments(P "" "" "HEADERS;OWN;LIBRARIES" ${ARGN})
  if(CMAKE_UNITY_BUILD)
    list(PREPEND P_HEADERS <storage/model/common_templates.hpp>)
    list(APPEND P_HEADERS <storage/model/records_codec.hpp> ${P_OWN})
  endif()
  waybill_precompile(${name} HEADERS ${P_HEADERS} LIBRARIES ${P_LIBRARIES})
  if(WAYBILL_COLD_OPTIONS)
    waybill_precompile(${name}_cold HEADERS ${P_HEADERS} LIBRARIES ${P_LIBRARIES}
                       OPTIONS ${WAYBILL_COLD_OPTIONS})
  endif()
endfunction()

# What nearly every source includes. Not <filesystem>: its std::quoted would compete with ours.
set(WAYBILL_STANDARD_HEADERS
    <algorithm> <array> <atomic> <charconv> <chrono> <condition_variable> <deque> <functional> <list>
    <map> <memory> <mutex> <optional> <set> <span> <string> <thread> <variant> <vector>)
