# A compiler that is not the system's has a newer C++ runtime than the machines that the programs
# are installed on. They then bring their own.
set(runtime_directory ${CMAKE_INSTALL_LIBDIR}/waybill)
foreach(name libstdc++.so.6 libgcc_s.so.1)
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} -print-file-name=${name} OUTPUT_VARIABLE library
                  OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  file(REAL_PATH ${library} library)
  if(NOT EXISTS ${library} OR library MATCHES "^(/usr)?/lib(64)?/")
    continue()
  endif()
  add_custom_command(OUTPUT ${name} DEPENDS ${library} COMMAND ${CMAKE_STRIP} --strip-unneeded -o ${name} ${library})
  install(FILES ${CMAKE_CURRENT_BINARY_DIR}/${name} DESTINATION ${runtime_directory} COMPONENT runtime)
  list(APPEND runtime_libraries ${name})
endforeach()
if(runtime_libraries)
  add_custom_target(waybill_compiler_runtime DEPENDS ${runtime_libraries})
  add_dependencies(waybilld waybill_compiler_runtime)
  set_property(TARGET waybill waybilld APPEND PROPERTY INSTALL_RPATH "$ORIGIN/../${runtime_directory}")
endif()
