# The console's pages, built with npm in the build directory. README.md describes the option.

if(NOT CMAKE_SCRIPT_MODE_FILE)
  set(by_default AUTO)
  if(WAYBILL_SANITIZE OR NOT PROJECT_IS_TOP_LEVEL)
    set(by_default OFF)
  endif()
  set(WAYBILL_CONSOLE ${by_default} CACHE STRING "The console's pages: ON, OFF, or AUTO (if npm can build them)")
  set_property(CACHE WAYBILL_CONSOLE PROPERTY STRINGS AUTO ON OFF)
  mark_as_advanced(WAYBILL_CONSOLE)

  # waybill_console(TARGET): TARGET defines `waybill::api::console_files()`.
  function(waybill_console target)
    set(from ${CMAKE_CURRENT_FUNCTION_LIST_DIR})
    set(work ${PROJECT_BINARY_DIR}/console)
    set(npm "")
    if(WAYBILL_CONSOLE)
      find_program(found_npm npm NO_CACHE)
      if(found_npm)
        set(npm ${found_npm})
      elseif(WAYBILL_CONSOLE STREQUAL AUTO)
        message(STATUS "There is no npm: the node is built without its console")
      else()
        message(FATAL_ERROR "The console needs npm: install it, or configure with -DWAYBILL_CONSOLE=OFF.")
      endif()
    endif()
    file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${from}/src/*)
    # Another option or another npm is a reason to try again, for every generator.
    file(CONFIGURE OUTPUT ${work}/wanted CONTENT "${WAYBILL_CONSOLE} ${npm}\n")
    add_custom_command(OUTPUT ${work}/built
      COMMAND ${CMAKE_COMMAND} -Dwork=${work} -Dnpm=${npm} -Dwanted=${WAYBILL_CONSOLE}
              -P ${CMAKE_CURRENT_FUNCTION_LIST_FILE}
      COMMAND ${CMAKE_COMMAND} -E touch ${work}/built
      DEPENDS ${sources} ${from}/bundle.js ${from}/package.json ${from}/package-lock.json ${work}/wanted
              ${CMAKE_CURRENT_FUNCTION_LIST_FILE}
      COMMENT "Building the console" VERBATIM)
    waybill_embed(${target} waybill::api::console_files ${work}/pages HEADER net/api/embedded.hpp
                  DEPENDS ${work}/built)
  endfunction()
  return()
endif()

set(from ${CMAKE_CURRENT_LIST_DIR})
file(REMOVE_RECURSE ${work}/pages)
if(NOT npm)
  return()
endif()

file(COPY_FILE ${from}/bundle.js ${work}/bundle.js)
file(SHA256 ${from}/package-lock.json lock)
if(NOT EXISTS ${work}/node_modules/.${lock})
  file(COPY_FILE ${from}/package.json ${work}/package.json)
  file(COPY_FILE ${from}/package-lock.json ${work}/package-lock.json)
  execute_process(
    COMMAND ${npm} ci --omit=dev --ignore-scripts --prefer-offline --no-audit --no-fund
            --fetch-retries=1 --fetch-retry-mintimeout=1000 --fetch-timeout=30000
    WORKING_DIRECTORY ${work} TIMEOUT 300 RESULT_VARIABLE status OUTPUT_VARIABLE said ERROR_VARIABLE said)
  if(status EQUAL 0) # esbuild's program is an optional package, whose lack npm passes over
    execute_process(COMMAND node --input-type=commonjs -e "require('esbuild').transformSync('')"
                    WORKING_DIRECTORY ${work} RESULT_VARIABLE status ERROR_VARIABLE said)
  endif()
  if(NOT status EQUAL 0 AND wanted STREQUAL AUTO)
    message(WARNING "npm could not install the console's packages, so the node gets no pages. "
                    "To try again, configure with -DWAYBILL_CONSOLE=ON.\n${said}")
    return()
  elseif(NOT status EQUAL 0)
    message(FATAL_ERROR "npm could not install the console's packages. "
                        "To build without pages, configure with -DWAYBILL_CONSOLE=OFF.\n${said}")
  endif()
  file(TOUCH ${work}/node_modules/.${lock})
endif()
execute_process(COMMAND node bundle.js ${from}/src ${work}/pages
                WORKING_DIRECTORY ${work} COMMAND_ERROR_IS_FATAL ANY)
