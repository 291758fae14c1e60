# Waybill: a target per folder, so that who may include whom is also who links with whom.
cmake_minimum_required(VERSION 4.4)
project(waybill VERSION 0.4.0 LANGUAGES C CXX) # C: Cap'n Proto's package probes with it

list(APPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/scripts ${PROJECT_SOURCE_DIR}/packaging/modules)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF) # there are none, and scanning would rule out unity builds
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "Waybill needs GCC 16 or newer, and ${CMAKE_CXX_COMPILER} is ${CMAKE_CXX_COMPILER_VERSION}. "
                      "Name another in CXX, and remove ${CMAKE_BINARY_DIR}. See docs/installing.md.")
endif()

# What the client library needs; the node's libraries are looked for below.
find_package(CapnProto REQUIRED)
find_package(OpenSSL 3 REQUIRED)
find_package(Threads REQUIRED)
find_package(xxhash REQUIRED)
find_package(zstd REQUIRED)

# What is said in $<BUILD_INTERFACE> is for this tree alone, and no matter of whoever links with us.
add_library(waybill_options INTERFACE)
target_compile_features(waybill_options INTERFACE cxx_std_23)
target_include_directories(waybill_options INTERFACE $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}>
                           $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/scripts/patched>)
target_link_libraries(waybill_options INTERFACE Threads::Threads)

include(precompiled)
include(units)

# The two schemas. They import each other from the root of the tree.
set(CAPNPC_SRC_PREFIX ${PROJECT_SOURCE_DIR})
set(CAPNPC_IMPORT_DIRS ${PROJECT_SOURCE_DIR})
set(CAPNPC_OUTPUT_DIR ${PROJECT_BINARY_DIR}/schema)
file(MAKE_DIRECTORY ${CAPNPC_OUTPUT_DIR}/storage ${CAPNPC_OUTPUT_DIR}/net)

# Another project that takes this tree into its build gets the libraries, and nothing besides.
if(NOT PROJECT_IS_TOP_LEVEL)
  include(packaging/subproject.cmake)
  return()
endif()

set(WAYBILL_NODE ON) # all of it, and not the client library alone
set(WAYBILL_SQLITE ON)
set(WAYBILL_POSTGRESQL ON)
include(GNUInstallDirs)
include(own_build)

find_package(leveldb REQUIRED)
find_package(lz4 REQUIRED)
find_package(pcre2 REQUIRED)
find_package(Snappy REQUIRED)
find_package(ZLIB REQUIRED)
find_package(spdlog REQUIRED)
find_package(CLI11 REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(CAF 0.17.6 EXACT REQUIRED)
find_package(zookeeper REQUIRED)
find_package(SQLite3 3.35 REQUIRED)
find_package(pqxx 6.4...<8 REQUIRED)

waybill_precompile_product(std HEADERS ${WAYBILL_STANDARD_HEADERS})
waybill_precompile_product(json HEADERS ${WAYBILL_STANDARD_HEADERS} <nlohmann/json.hpp>
                           OWN <net/admin/json.hpp> <net/client/client.hpp> LIBRARIES nlohmann_json::nlohmann_json)
waybill_precompile_product(caf HEADERS <caf/all.hpp> OWN <actors/messages/common.hpp> <storage/store.hpp> LIBRARIES CAF::core)

set(WAYBILL_WRITTEN_DIRECTORY ${PROJECT_BINARY_DIR}/written) # by apps/manual, to be installed

add_subdirectory(storage)
add_subdirectory(config)
add_subdirectory(tls)
add_subdirectory(actors)
add_subdirectory(net)
add_subdirectory(apps)
add_subdirectory(examples)
add_subdirectory(packaging)

set(WAYBILL_TESTS AUTO CACHE STRING "The tests: ON, OFF, or AUTO (if Catch2 and Python are there)")
set_property(CACHE WAYBILL_TESTS PROPERTY STRINGS AUTO ON OFF)
if(WAYBILL_TESTS)
  find_package(Catch2 QUIET)
  find_package(Python3 QUIET COMPONENTS Interpreter)
  if(Catch2_FOUND AND Python3_FOUND)
    enable_testing()
    add_subdirectory(tests)
  elseif(WAYBILL_TESTS STREQUAL "AUTO")
    message(STATUS "The tests are left out: they need Catch2 and Python 3")
  else()
    message(FATAL_ERROR "The tests need Catch2 (2.13 or 3) and Python 3: run "
                        "`scripts/install-packages check`, or configure with -DWAYBILL_TESTS=OFF.")
  endif()
endif()
