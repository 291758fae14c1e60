# Waybill in another project's build, by FetchContent or add_subdirectory: waybill::client and, if
# asked for, waybill::node, as find_package gives them. They are compiled as that project says, and
# bring no options, tests or programs along, and nothing to install.
option(WAYBILL_NODE "Besides waybill::client, waybill::node: needs CAF, LevelDB and ZooKeeper" OFF)

add_compile_options(-w) # a warning in here is nothing that the other project could mend
if(NOT DEFINED CMAKE_UNITY_BUILD)
  set(CMAKE_UNITY_BUILD ON) # half the time
  set(CMAKE_UNITY_BUILD_BATCH_SIZE 28)
endif()

if(WAYBILL_NODE)
  find_package(CAF 0.17.6 EXACT REQUIRED)
  find_package(leveldb REQUIRED)
  find_package(zookeeper REQUIRED)
  waybill_precompile(caf HEADERS <caf/all.hpp> LIBRARIES CAF::core)
endif()
add_subdirectory(storage)
add_subdirectory(net)
if(WAYBILL_NODE)
  add_subdirectory(config)
  add_subdirectory(actors)
  add_subdirectory(apps/node)
endif()

# What others include: copies, since this tree has files of names that theirs may have too.
include(${CMAKE_CURRENT_LIST_DIR}/public_headers.cmake)
set(public_headers net/client/client.hpp)
if(WAYBILL_NODE)
  list(APPEND public_headers apps/node/node.hpp actors/context.hpp)
endif()
waybill_public_headers(public_headers ${PROJECT_SOURCE_DIR} ${public_headers})
set(include_directory ${PROJECT_BINARY_DIR}/include)
foreach(header ${public_headers})
  waybill_write_public_header(${PROJECT_SOURCE_DIR} ${header} ${include_directory}/waybill/${header})
endforeach()
waybill_write_forwarding_headers(forwarding ${include_directory}/waybill ${public_headers})
list(TRANSFORM public_headers PREPEND ${PROJECT_SOURCE_DIR}/)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${public_headers})

# waybill_offer(NAME LIBRARY…): waybill::NAME, which is linked with waybill_NAME and has none of its
# options.
function(waybill_offer name)
  add_library(waybill_offered_${name} INTERFACE)
  add_library(waybill::${name} ALIAS waybill_offered_${name})
  target_compile_features(waybill_offered_${name} INTERFACE cxx_std_20)
  target_include_directories(waybill_offered_${name} SYSTEM INTERFACE
                             ${include_directory}/waybill ${include_directory})
  target_link_libraries(waybill_offered_${name} INTERFACE ${ARGN} $<LINK_ONLY:waybill_${name}>)
endfunction()
waybill_offer(client Threads::Threads)
if(WAYBILL_NODE)
  waybill_offer(node Threads::Threads CAF::core)
endif()
