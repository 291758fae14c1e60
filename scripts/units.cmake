# Which sources are compiled together, and how much they are optimised.
#
# Hot sources run for every message and get the build type's optimisation. All others are cold, and
# get WAYBILL_COLD_OPTIONS (scripts/own_build.cmake). CONTRIBUTING.md says how to choose.

# waybill_units(TARGET [PRECOMPILED set] [PRECOMPILED_HOT set] [{HOT|COLD} unit regex]…)
#
# A source of the static library TARGET belongs to the first unit whose regex is found in its path
# below the target's folder, or else to the cold unit `rest`. A unity build compiles each unit as one
# file; a source that already has a UNITY_GROUP stays in it. The sets are those of
# waybill_precompile_product: `std` by default, and PRECOMPILED for hot units too unless they have
# their own. Call this last: it reads the target's sources, libraries and options.
function(waybill_units target)
  cmake_parse_arguments(PARSE_ARGV 1 U "" "PRECOMPILED;PRECOMPILED_HOT" "")
  if(NOT U_PRECOMPILED)
    set(U_PRECOMPILED std)
  endif()
  if(NOT U_PRECOMPILED_HOT)
    set(U_PRECOMPILED_HOT ${U_PRECOMPILED})
  endif()

  set(sources_HOT "")
  set(sources_COLD "")
  get_target_property(sources ${target} SOURCES)
  foreach(source IN LISTS sources)
    cmake_path(ABSOLUTE_PATH source)
    cmake_path(RELATIVE_PATH source OUTPUT_VARIABLE path)
    set(rules ${U_UNPARSED_ARGUMENTS} COLD rest .)
    list(POP_FRONT rules kind unit regex)
    while(NOT path MATCHES "${regex}")
      list(POP_FRONT rules kind unit regex)
    endwhile()
    list(APPEND sources_${kind} ${source})
    get_source_file_property(group ${source} UNITY_GROUP)
    if(NOT group)
      set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${unit})
    endif()
  endforeach()

  set_target_properties(${target} PROPERTIES SOURCES "${sources_COLD}" UNITY_BUILD_MODE GROUP)
  if(sources_HOT)
    waybill_add_hot_objects(${target} ${sources_HOT})
    if(target IN_LIST WAYBILL_OPTIMISED_WITH_SANITIZERS)
      target_compile_options(${target}_hot PRIVATE -O1)
    else()
      waybill_use_precompiled(${target}_hot ${U_PRECOMPILED_HOT})
    endif()
  endif()
  if(sources_COLD)
    waybill_cold(${target} ${U_PRECOMPILED})
  endif()
endfunction()

# waybill_cold(TARGET SET): all of TARGET's sources are cold, and get that set of headers.
function(waybill_cold target headers)
  if(WAYBILL_COLD_OPTIONS)
    target_compile_options(${target} PRIVATE ${WAYBILL_COLD_OPTIONS})
    string(APPEND headers _cold)
  endif()
  waybill_use_precompiled(${target} ${headers})
endfunction()

# waybill_link_hot_first(PROGRAM LIBRARY…): the linker keeps the first definition of an inline
# function or template that it meets. This makes that the optimised one.
function(waybill_link_hot_first program)
  list(TRANSFORM ARGN REPLACE "(.+)" "$<TARGET_OBJECTS:\\1_hot>")
  target_sources(${program} PRIVATE ${ARGN})
endfunction()

# waybill_add_hot_objects(TARGET SOURCE…): options and precompiled headers are properties of a
# target, so hot sources need one of their own. Their objects end in TARGET's archive.
function(waybill_add_hot_objects target)
  add_library(${target}_hot OBJECT ${ARGN})
  foreach(property LINK_LIBRARIES COMPILE_DEFINITIONS COMPILE_OPTIONS UNITY_BUILD_MODE)
    get_property(value TARGET ${target} PROPERTY ${property})
    set_property(TARGET ${target}_hot PROPERTY ${property} "${value}")
  endforeach()
  target_sources(${target} PRIVATE $<TARGET_OBJECTS:${target}_hot>)
endfunction()
