# The filter language: its rules, its verdicts beside SQLite's, and a short form of its fuzzer.
waybill_test(filter_rules_test
  SOURCES language_test.cpp amqp_headers_test.cpp sqlite_test.cpp mutation_test.cpp fuzz/filter_trial.cpp
  LIBRARIES waybill_rules waybill_amqp_rules SQLite3::SQLite3 LABELS sanitize)
