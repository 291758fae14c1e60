# A user's project. PART: which of Waybill's components it is built with.
cmake_minimum_required(VERSION 4.4)
project(user LANGUAGES CXX)

if(ALL_THAT_IS_THERE)
  find_package(waybill ${WANTED_VERSION} REQUIRED)
else()
  find_package(waybill ${WANTED_VERSION} REQUIRED COMPONENTS ${PART})
endif()
foreach(schema net/waybill.capnp storage/format.capnp)
  if(NOT EXISTS ${waybill_SCHEMA_DIRECTORY}/${schema})
    message(FATAL_ERROR "the schema ${schema} is not in ${waybill_SCHEMA_DIRECTORY}")
  endif()
endforeach()

# It has a file of a name that ours have too, and looks in its own folders first.
add_executable(user_program ${PART}.cpp)
target_include_directories(user_program PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_compile_options(user_program PRIVATE -Wall -Wextra -Wpedantic -Werror)
target_link_libraries(user_program PRIVATE waybill::${PART} waybill::client)
if(PART STREQUAL "client")
  # Were a header of CAF's included, it would be this one: an error.
  target_include_directories(user_program BEFORE PRIVATE no_caf)
endif()
if(PART STREQUAL "node")
  add_executable(released_program released.cpp)
  target_compile_options(released_program PRIVATE -Wall -Wextra -Wpedantic -Werror)
  target_link_libraries(released_program PRIVATE waybill::node waybill::client)
endif()
