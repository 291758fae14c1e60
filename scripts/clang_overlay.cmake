# From version 16 on, clang rejects two comparisons in a header of Cap'n Proto 0.9. Its other headers
# include that one by a relative name, so only an overlay of the file system can replace it.
# scripts/tidy.py passes the same overlay to clang-tidy.
find_file(WAYBILL_CAPNP_BLOB capnp/blob.h HINTS ${CAPNP_INCLUDE_DIRECTORY} REQUIRED)
file(READ ${WAYBILL_CAPNP_BLOB} header)
string(REGEX REPLACE "return a ([=!]=) b\\.asString\\(\\)" "return b.asString() \\1 a" header "${header}")
file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/clang-blob.h CONTENT "@header@" @ONLY)
file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/clang-overlay.json @ONLY CONTENT [[
{"version": 0, "use-external-names": false, "roots": [{"type": "file",
 "name": "@WAYBILL_CAPNP_BLOB@", "external-contents": "@PROJECT_BINARY_DIR@/clang-blob.h"}]}
]])
# As two words, ccache would take the file for a second source, and cache nothing. Ninja runs every
# compiler in the top directory, so there the option need not name the checkout.
set(overlay ${PROJECT_BINARY_DIR}/clang-overlay.json)
if(CMAKE_GENERATOR MATCHES Ninja)
  file(RELATIVE_PATH overlay ${CMAKE_BINARY_DIR} ${overlay})
endif()
add_compile_options("$<$<COMPILE_LANG_AND_ID:CXX,Clang>:-ivfsoverlay${overlay}>")
