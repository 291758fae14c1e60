# What `cmake --install` puts where: the programs (component `runtime`), and what is needed to write
# programs with the client library or a node of one's own (component `dev`).

# Before anything is copied. Both programs are linked with all that is installed, and the manual is
# written last.
install(CODE "
  foreach(file \"$<TARGET_FILE:waybill>\" \"$<TARGET_FILE:waybilld>\"
               \"${WAYBILL_WRITTEN_DIRECTORY}/waybilld.ini\")
    if(NOT EXISTS \"\${file}\")
      message(FATAL_ERROR \"Waybill is not built yet, or only in part. This builds it:\\n\"
                          \"  cmake --build ${PROJECT_BINARY_DIR} --target installable\")
    endif()
  endforeach()"
  ALL_COMPONENTS)

install(TARGETS waybill waybilld RUNTIME COMPONENT runtime)
include(compiler_runtime.cmake)
# The documents lie beside each other as in this tree, so that their links hold.
install(FILES ${PROJECT_SOURCE_DIR}/README.md ${PROJECT_SOURCE_DIR}/CHANGELOG.md
              ${PROJECT_SOURCE_DIR}/LICENSE
              debian/copyright
        DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT runtime)
# Of the packages in the console's pages, which the node's library has too.
set(licences FILES ${PROJECT_BINARY_DIR}/console/pages/licences.txt OPTIONAL RENAME console-licences.txt)
install(${licences} DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT runtime)
install(${licences} DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/waybill-dev COMPONENT dev)
install(FILES debian/copyright DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/waybill-dev COMPONENT dev)
install(DIRECTORY ${PROJECT_SOURCE_DIR}/docs ${PROJECT_SOURCE_DIR}/config
        DESTINATION ${CMAKE_INSTALL_DOCDIR}
        COMPONENT runtime FILES_MATCHING PATTERN *.md PATTERN *.png PATTERN *.ini)

install(FILES prometheus/waybill.rules.yml
        DESTINATION ${CMAKE_INSTALL_DATADIR}/waybill/prometheus COMPONENT runtime)
install(FILES grafana/waybill.json
        DESTINATION ${CMAKE_INSTALL_DATADIR}/waybill/grafana COMPONENT runtime)

install(DIRECTORY ${WAYBILL_WRITTEN_DIRECTORY}/man/ DESTINATION ${CMAKE_INSTALL_MANDIR}
        COMPONENT runtime)
install(DIRECTORY ${WAYBILL_WRITTEN_DIRECTORY}/bash/
        DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions COMPONENT runtime)

# The libraries are archives: what they are made of changes with every version, and a program that
# holds its own copy goes on as it was tested. They come in sets, so that whoever wants the
# client alone needs neither CAF nor LevelDB nor a database.
set(client_libraries waybill_client waybill_tls waybill_wire waybill_model waybill_format waybill_nouns waybill_options)
set(node_libraries waybill_node waybill_api waybill_openapi waybill_admin waybill_http waybill_amqp waybill_amqp_rules waybill_rpc
                   waybill_frontend waybill_loop waybill_service waybill_access waybill_actors
                   waybill_figures waybill_records waybill_metadata_rules waybill_shipping waybill_kafka waybill_kafka_rules waybill_kafka_records
                   waybill_amqp_records waybill_rules waybill_storage waybill_node_config waybill_config waybill_limits)
set(ends_libraries waybill_ends waybill_relay_rules)
set(sqlite_libraries waybill_sqlite)
set(postgresql_libraries waybill_postgresql)
set(package_directory ${CMAKE_INSTALL_LIBDIR}/cmake/waybill)
foreach(set client node ends sqlite postgresql)
  foreach(library ${${set}_libraries})
    string(REPLACE waybill_ "" name ${library})
    set_target_properties(${library} PROPERTIES EXPORT_NAME ${name})
  endforeach()
  # `waybill/net/client/client.hpp` is found, and so is `net/client/client.hpp`, as it is written
  # in this tree and its examples.
  install(TARGETS ${${set}_libraries} EXPORT waybill_${set}
          ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR}/waybill COMPONENT dev
          INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/waybill ${CMAKE_INSTALL_INCLUDEDIR})
  install(EXPORT waybill_${set} NAMESPACE waybill:: FILE waybill_${set}.cmake
          DESTINATION ${package_directory} COMPONENT dev)
endforeach()

include(CMakePackageConfigHelpers)
set(schema_directory ${CMAKE_INSTALL_DATADIR}/waybill/schema)
configure_package_config_file(waybillConfig.cmake.in waybillConfig.cmake
                              INSTALL_DESTINATION ${package_directory}
                              PATH_VARS schema_directory
                              NO_CHECK_REQUIRED_COMPONENTS_MACRO)
# A program that was written against an earlier release works with this one.
write_basic_package_version_file(waybillConfigVersion.cmake COMPATIBILITY SameMajorVersion)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/waybillConfig.cmake
              ${CMAKE_CURRENT_BINARY_DIR}/waybillConfigVersion.cmake
        DESTINATION ${package_directory} COMPONENT dev)
install(DIRECTORY modules DESTINATION ${package_directory} COMPONENT dev)

# The contract and the format on disk, for clients and readers in other languages.
foreach(schema net/waybill.capnp storage/format.capnp)
  get_filename_component(folder ${schema} DIRECTORY)
  install(FILES ${PROJECT_SOURCE_DIR}/${schema}
          DESTINATION ${schema_directory}/${folder} COMPONENT dev)
endforeach()
install(DIRECTORY ${PROJECT_SOURCE_DIR}/examples DESTINATION ${CMAKE_INSTALL_DOCDIR}
        COMPONENT dev FILES_MATCHING PATTERN *.cpp PATTERN *.hpp PATTERN *.sql PATTERN *.py
        PATTERN *.md PATTERN *.php PATTERN *.mjs PATTERN *.java PATTERN *.conf
        PATTERN trial EXCLUDE PATTERN __pycache__ EXCLUDE)

# All that is installed, for whoever wants to install without building the tests.
add_custom_target(installable
                  DEPENDS waybill waybilld waybill_written ${client_libraries} ${node_libraries}
                          ${sqlite_libraries} ${postgresql_libraries})

# What depends on the place it is installed to is written when that is known.
install(CODE "
  set(source_directory \"${PROJECT_SOURCE_DIR}\")
  set(include_directory \"${CMAKE_INSTALL_INCLUDEDIR}/waybill\")
  include(\"${CMAKE_CURRENT_SOURCE_DIR}/install_headers.cmake\")"
  COMPONENT dev)
install(CODE "
  set(source_directory \"${CMAKE_CURRENT_SOURCE_DIR}\")
  set(written_directory \"${WAYBILL_WRITTEN_DIRECTORY}\")
  set(bin_directory \"${CMAKE_INSTALL_BINDIR}\")
  set(data_directory \"${CMAKE_INSTALL_DATADIR}\")
  set(doc_directory \"${CMAKE_INSTALL_DOCDIR}\")
  set(sysconf_directory \"${CMAKE_INSTALL_SYSCONFDIR}\")
  include(\"${CMAKE_CURRENT_SOURCE_DIR}/install_for_machine.cmake\")"
  COMPONENT runtime)

# CMake strips programs where that is asked for (`--strip`); archives are left to us.
install(CODE "
  if(CMAKE_INSTALL_DO_STRIP)
    file(GLOB archives \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_LIBDIR}/waybill/*.a\")
    execute_process(COMMAND \"${CMAKE_STRIP}\" --strip-debug --enable-deterministic-archives
                    \${archives} COMMAND_ERROR_IS_FATAL ANY)
  endif()"
  COMPONENT dev)

include(debian.cmake)
