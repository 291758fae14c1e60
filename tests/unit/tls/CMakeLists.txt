waybill_test(tls_test SOURCES keys_test.cpp session_test.cpp socket_peer_test.cpp
             LIBRARIES waybill_tls LABELS sanitize)
