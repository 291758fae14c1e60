# What is installed beside the programs, written at build time from the same text as their --help.
add_library(waybill_described STATIC
  completion_bash.cpp completion_zsh.cpp describe_waybill.cpp describe_waybilld.cpp pages.cpp troff.cpp)
target_link_libraries(waybill_described PUBLIC waybill_commands waybill_node_config)

add_executable(waybill_manual main.cpp)
target_link_libraries(waybill_manual PRIVATE waybill_described)
waybill_use_precompiled(waybill_manual caf)

add_custom_command(OUTPUT ${WAYBILL_WRITTEN_DIRECTORY}/waybilld.ini
                   COMMAND waybill_manual ${WAYBILL_WRITTEN_DIRECTORY}
                   # As Debian has its manual pages; without a time, so that they are always the same.
                   COMMAND find ${WAYBILL_WRITTEN_DIRECTORY}/man -type f -exec gzip -9nf {} +
                   DEPENDS waybill_manual VERBATIM)
add_custom_target(waybill_written ALL DEPENDS ${WAYBILL_WRITTEN_DIRECTORY}/waybilld.ini)
