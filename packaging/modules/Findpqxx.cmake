# Finds libpqxx 6, whose package in Debian 12 has no CMake files, and libpq below it. Makes the
# target pqxx::pqxx.
find_path(PQXX_INCLUDE_DIRECTORY pqxx/connection_base) # libpqxx 7 has no such header
find_library(PQXX_LIBRARY pqxx)
find_path(PQXX_PQ_INCLUDE_DIRECTORY libpq-fe.h PATH_SUFFIXES postgresql)
find_library(PQXX_PQ_LIBRARY pq)
mark_as_advanced(PQXX_INCLUDE_DIRECTORY PQXX_LIBRARY PQXX_PQ_INCLUDE_DIRECTORY PQXX_PQ_LIBRARY)

include(FindPackageHandleStandardArgs)
find_package_handle_standard_args(pqxx REQUIRED_VARS PQXX_LIBRARY PQXX_INCLUDE_DIRECTORY
                                  PQXX_PQ_LIBRARY PQXX_PQ_INCLUDE_DIRECTORY)
if(pqxx_FOUND AND NOT TARGET pqxx::pqxx)
  add_library(pqxx::pqxx UNKNOWN IMPORTED)
  set_target_properties(pqxx::pqxx PROPERTIES
    IMPORTED_LOCATION "${PQXX_LIBRARY}"
    INTERFACE_INCLUDE_DIRECTORIES "${PQXX_INCLUDE_DIRECTORY};${PQXX_PQ_INCLUDE_DIRECTORY}"
    INTERFACE_LINK_LIBRARIES "${PQXX_PQ_LIBRARY}")
endif()
