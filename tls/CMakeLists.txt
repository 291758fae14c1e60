# TLS on OpenSSL for clients and nodes alike, certificates, and who is at the other end of a socket.
add_library(waybill_tls STATIC
  authority.cpp certificate.cpp context.cpp keys.cpp private_file.cpp reasons.cpp session.cpp
  socket_peer.cpp socket_session.cpp socket_traffic.cpp stream.cpp proxy_header.cpp sha1.cpp sha256.cpp chain.cpp resumption.cpp)
target_link_libraries(waybill_tls PUBLIC waybill_options waybill_nouns
                      PRIVATE OpenSSL::SSL OpenSSL::Crypto CapnProto::kj-async)
waybill_units(waybill_tls COLD traffic "^socket_traffic" HOT all .)
