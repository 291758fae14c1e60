capnp_generate_cpp(FORMAT_SOURCES FORMAT_HEADERS format.capnp)
add_library(waybill_format STATIC ${FORMAT_SOURCES})
target_include_directories(waybill_format SYSTEM PUBLIC $<BUILD_INTERFACE:${CAPNPC_OUTPUT_DIR}>)
target_include_directories(waybill_format PRIVATE ${PROJECT_SOURCE_DIR}/scripts/patched)
target_link_libraries(waybill_format PUBLIC CapnProto::capnp)

# The shared words alone (model/): what the client library needs.
add_library(waybill_nouns STATIC
  model/types.cpp model/error.cpp model/assert.cpp model/entry.cpp model/entries_codec.cpp
  model/records_codec.cpp model/transfer_codec.cpp model/history_codec.cpp model/batch_codec.cpp model/batch_times.cpp
  model/compression.cpp model/entry_cache.cpp model/plain_batches.cpp model/text_encoding.cpp
  model/bytes.cpp model/origin.cpp model/encodings.cpp model/transaction_codec.cpp
  model/compaction.cpp model/layout_codec.cpp model/pieces.cpp
  model/settings.cpp model/topic_settings.cpp model/topic_settings_change.cpp model/topic_settings_table.cpp
  model/transaction_records_codec.cpp model/kafka_header.cpp model/trash_codec.cpp model/retention_codec.cpp model/peer_failure.cpp model/common_templates.cpp)
target_link_libraries(waybill_nouns PUBLIC waybill_options
                      PRIVATE waybill_format xxhash::xxhash zstd::libzstd_shared)
waybill_units(waybill_nouns HOT templates common_templates HOT all .)

if(NOT WAYBILL_NODE)
  return()
endif()

# What is stored of AMQP: the properties of messages, and the records of definitions with their arguments.
add_library(waybill_amqp_records STATIC
  amqp/arguments.cpp amqp/field_table.cpp amqp/message_fields.cpp amqp/name_pattern.cpp amqp/names.cpp amqp/policies.cpp
  amqp/properties.cpp amqp/records.cpp amqp/refusal.cpp amqp/streams.cpp)
target_link_libraries(waybill_amqp_records PUBLIC waybill_nouns PRIVATE pcre2::pcre2)
waybill_units(waybill_amqp_records HOT messages "/(field_table|message_fields|names|properties|streams)[.]")

# What is stored of Kafka's protocol: record batches, and the records of brokers and groups.
add_library(waybill_kafka_records STATIC
  kafka/batch_header.cpp kafka/broker_table.cpp kafka/codecs.cpp kafka/conversion.cpp kafka/crc32c.cpp kafka/encoding.cpp
  kafka/group_state.cpp kafka/wire.cpp)
target_link_libraries(waybill_kafka_records PUBLIC waybill_nouns
                      PRIVATE waybill_amqp_records waybill_format lz4::lz4 Snappy::snappy ZLIB::ZLIB zstd::libzstd_shared)
waybill_units(waybill_kafka_records COLD rest "/(broker_table|group_state)[.]" HOT all .)

# All that touches the data directory.
add_library(waybill_storage STATIC commit.cpp checkpoint_codec.cpp data_directory.cpp
  disk_reads.cpp filling.cpp filling_plan.cpp generation.cpp level.cpp lost.cpp old_directory.cpp page_cache.cpp
  partition_index.cpp recovery.cpp recovery_active.cpp recovery_chain.cpp seal.cpp state_codec.cpp state_db.cpp store.cpp
  store_read.cpp sync_counter.cpp table.cpp tidy.cpp truncate.cpp job_queue.cpp
  segments/frame.cpp segments/machine_disk.cpp segments/segment_files.cpp segments/segment_pool.cpp
  segments/segment_scan.cpp segments/segment_writer.cpp segments/synced_mark.cpp
  erase.cpp usage.cpp letter_index.cpp letters.cpp room.cpp state_garbage.cpp file_system.cpp)
target_link_libraries(waybill_storage PUBLIC waybill_nouns PRIVATE leveldb::leveldb)
waybill_units(waybill_storage HOT all .)
