waybill_test(nouns_test
  SOURCES types_test.cpp entry_test.cpp records_test.cpp tally_test.cpp batch_test.cpp compression_test.cpp text_encoding_test.cpp
          failure_test.cpp transaction_records_test.cpp topic_settings_test.cpp group_settings_test.cpp
  LIBRARIES waybill_nouns waybill_format waybill_wire zstd::libzstd_shared)
