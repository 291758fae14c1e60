# Run by cpack: no package is made of a node without its console.
if(NOT EXISTS ${CPACK_WAYBILL_PAGES}/index.html)
  message(FATAL_ERROR "This node was built without its console: configure with -DWAYBILL_CONSOLE=ON, and build again.")
endif()
