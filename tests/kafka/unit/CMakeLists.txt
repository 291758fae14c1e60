# The codec, record batches, SCRAM and the group coordinator, and a short form of the fuzzer.
waybill_test(kafka_rules_test PROGRAM kafka_unit_tests
  SOURCES codec_test.cpp cluster_test.cpp ../fuzz/request_seeds.cpp ../fuzz/request_trial.cpp
          group_coordinator_test.cpp group_messages_test.cpp record_batch_test.cpp
  LIBRARIES waybill_kafka_rules waybill_kafka_records waybill_amqp_rules LABELS kafka sanitize)

# A program of its own: it links the actors, which `./check --sanitize --libraries` does not build.
waybill_test(kafka_scram_test SOURCES record_scram_test.cpp
  LIBRARIES waybill_access waybill_tls OpenSSL::Crypto LABELS kafka)
