waybill_test(http_test SOURCES host_names_test.cpp server_test.cpp request_parser_test.cpp
             LIBRARIES waybill_http LABELS sanitize)
