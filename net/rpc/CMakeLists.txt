# The RPC protocol of net/waybill.capnp, on the frontend.
add_library(waybill_rpc STATIC convert.cpp opened_services.cpp peer_limits.cpp served_client.cpp
  services.cpp)
target_link_libraries(waybill_rpc PUBLIC waybill_wire waybill_frontend)
# g++ loses track of which kind an answer's variant holds.
target_compile_options(waybill_rpc PRIVATE -Wno-maybe-uninitialized)
waybill_units(waybill_rpc
  HOT connection "^(convert|opened_services|peer_limits|served_client)[.]")
