# AMQP 0-9-1 without I/O: its codec, routing, and what becomes of a message.
add_library(waybill_amqp_rules STATIC
  confirm_window.cpp deaths.cpp envelope.cpp frames.cpp matching.cpp memory_frames.cpp memory_queue_state.cpp methods.cpp
  topology.cpp)
target_link_libraries(waybill_amqp_rules PUBLIC waybill_amqp_records)
waybill_units(waybill_amqp_rules HOT all .)
