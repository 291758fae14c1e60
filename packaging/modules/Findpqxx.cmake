# Finds libpqxx, whose package in Debian has no CMake files, and libpq below it. Makes the target
# pqxx::pqxx, and sets pqxx_VERSION to the major and minor version.
find_path(PQXX_INCLUDE_DIRECTORY pqxx/version.hxx)
find_library(PQXX_LIBRARY pqxx)
find_path(PQXX_PQ_INCLUDE_DIRECTORY libpq-fe.h PATH_SUFFIXES postgresql)
find_library(PQXX_PQ_LIBRARY pq)
mark_as_advanced(PQXX_INCLUDE_DIRECTORY PQXX_LIBRARY PQXX_PQ_INCLUDE_DIRECTORY PQXX_PQ_LIBRARY)

unset(pqxx_VERSION)
if(PQXX_INCLUDE_DIRECTORY)
  file(STRINGS ${PQXX_INCLUDE_DIRECTORY}/pqxx/version.hxx pqxx_VERSION REGEX "define PQXX_ABI ")
  string(REGEX MATCH "[0-9]+\\.[0-9]+" pqxx_VERSION "${pqxx_VERSION}")
endif()

include(FindPackageHandleStandardArgs)
find_package_handle_standard_args(pqxx REQUIRED_VARS PQXX_LIBRARY PQXX_INCLUDE_DIRECTORY
                                  PQXX_PQ_LIBRARY PQXX_PQ_INCLUDE_DIRECTORY
                                  VERSION_VAR pqxx_VERSION HANDLE_VERSION_RANGE)
if(pqxx_FOUND AND NOT TARGET pqxx::pqxx)
  add_library(pqxx::pqxx UNKNOWN IMPORTED)
  set_target_properties(pqxx::pqxx PROPERTIES
    IMPORTED_LOCATION "${PQXX_LIBRARY}"
    INTERFACE_INCLUDE_DIRECTORIES "${PQXX_INCLUDE_DIRECTORY};${PQXX_PQ_INCLUDE_DIRECTORY}"
    INTERFACE_LINK_LIBRARIES "${PQXX_PQ_LIBRARY}")
endif()
