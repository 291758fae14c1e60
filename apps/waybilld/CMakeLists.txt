# What the daemon and its service manager have to say to each other: tested by itself.
add_library(waybill_service STATIC service_manager.cpp watchdog.cpp)
target_link_libraries(waybill_service PUBLIC waybill_nouns)

add_executable(waybilld main.cpp daemon_log.cpp)
target_link_libraries(waybilld PRIVATE waybill_node waybill_admin waybill_service spdlog::spdlog)
