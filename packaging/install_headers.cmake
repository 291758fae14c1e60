# Part of `cmake --install`: the headers that programs may include. Needs `source_directory` and
# `include_directory`, relative to the prefix.
cmake_policy(VERSION 4.4)
include("${CMAKE_CURRENT_LIST_DIR}/public_headers.cmake")
waybill_public_headers(headers "${source_directory}"
                       net/client/client.hpp apps/node/node.hpp actors/context.hpp
                       ${waybill_ends_headers} net/ends/sqlite.hpp net/ends/postgresql.hpp)
foreach(header ${headers})
  set(place "${CMAKE_INSTALL_PREFIX}/${include_directory}/${header}")
  message(STATUS "Installing: $ENV{DESTDIR}${place}")
  waybill_write_public_header("${source_directory}" ${header} "$ENV{DESTDIR}${place}")
  file(CHMOD "$ENV{DESTDIR}${place}"
       PERMISSIONS OWNER_READ OWNER_WRITE GROUP_READ WORLD_READ)
  list(APPEND CMAKE_INSTALL_MANIFEST_FILES "${place}")
endforeach()
waybill_write_forwarding_headers(forwarding
  "$ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/${include_directory}" ${headers})
foreach(place ${forwarding})
  message(STATUS "Installing: ${place}")
  file(CHMOD "${place}" PERMISSIONS OWNER_READ OWNER_WRITE GROUP_READ WORLD_READ)
  string(LENGTH "$ENV{DESTDIR}" staging)
  string(SUBSTRING "${place}" ${staging} -1 place)
  list(APPEND CMAKE_INSTALL_MANIFEST_FILES "${place}")
endforeach()
