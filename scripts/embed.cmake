# Compiles files into a program.

if(NOT CMAKE_SCRIPT_MODE_FILE)
  # waybill_embed(TARGET FUNCTION FOLDER HEADER file DEPENDS file-or-target…): TARGET defines FUNCTION, which HEADER
  # declares. It returns a map of the files that FOLDER holds at build time. A folder that is not there has none.
  function(waybill_embed target function folder)
    cmake_parse_arguments(E "" "HEADER" "DEPENDS" ${ARGN})
    string(REGEX REPLACE ".*::" "" name ${function})
    set(source ${CMAKE_CURRENT_BINARY_DIR}/${name}.cpp)
    add_custom_command(OUTPUT ${source}
      COMMAND ${CMAKE_COMMAND} -Dfunction=${function} -Dheader=${E_HEADER} -Dfolder=${folder} -Dsource=${source}
              -P ${CMAKE_CURRENT_FUNCTION_LIST_FILE}
      DEPENDS ${E_DEPENDS} ${CMAKE_CURRENT_FUNCTION_LIST_FILE} VERBATIM)
    target_sources(${target} PRIVATE ${source})
    set_source_files_properties(${source} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON
                                SKIP_PRECOMPILE_HEADERS ON)
  endfunction()
  return()
endif()

file(GLOB_RECURSE names RELATIVE ${folder} ${folder}/*)
set(entries "")
foreach(name IN LISTS names)
  file(READ ${folder}/${name} bytes HEX)
  string(REGEX REPLACE "(..)" "\\\\x\\1" bytes "${bytes}")
  string(APPEND entries "      {\"${name}\", \"${bytes}\"sv},\n")
endforeach()
file(WRITE ${source} "#include \"${header}\"
const std::map<std::string_view, std::string_view>& ${function}() {
  using namespace std::literals;
  static const std::map<std::string_view, std::string_view> all{
${entries}  };
  return all;
}
")
