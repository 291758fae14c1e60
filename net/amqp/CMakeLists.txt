add_subdirectory(rules)

# The gateway for AMQP 0-9-1, on the frontend.
set(shared_sources memory_publisher.cpp memory_queues.cpp queue_in_memory.cpp
                   bridge.cpp broker.cpp catalog.cpp exchange_desk.cpp letter_forwarder.cpp publisher.cpp
                   queue_abandoned.cpp queue_desk.cpp queue_keeper.cpp queue_removal.cpp queue_settings.cpp vhost_handler.cpp)
set(connection_sources consuming_get.cpp consuming_transaction.cpp ignored_acks.cpp message_source.cpp
                       channel.cpp connection.cpp connection_opening.cpp consuming.cpp declaring_exchanges.cpp
                       declaring_queues.cpp gateway.cpp scope.cpp publishing.cpp served_connection.cpp subscription.cpp
                       admission.cpp atomic_commit.cpp definition_handler.cpp definition_changes.cpp stream_reading.cpp queue_restore.cpp)
add_library(waybill_amqp STATIC ${shared_sources} ${connection_sources})
target_link_libraries(waybill_amqp PUBLIC waybill_frontend PRIVATE waybill_amqp_rules)
target_compile_definitions(waybill_amqp PRIVATE WAYBILL_VERSION="${PROJECT_VERSION}")
# g++ loses track of which kind an answer's variant holds.
target_compile_options(waybill_amqp PRIVATE -Wno-maybe-uninitialized)
waybill_units(waybill_amqp
  HOT messages "^(bridge|broker|catalog|memory_[a-z]+|publisher)[.]"
  HOT messages "^(channel|connection|consuming|consuming_get|gateway|message_source|publishing|served_connection|subscription)[.]")
