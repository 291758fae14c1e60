# The public requests and answers, and the tables of their fields. No CAF, no KJ.
add_library(waybill_model STATIC
  amqp_definitions.cpp audits.cpp backups.cpp browsing.cpp clients.cpp cluster.cpp dead_letters.cpp groups.cpp table.cpp
  topics.cpp transactions.cpp trash.cpp users.cpp)
target_link_libraries(waybill_model PUBLIC waybill_options waybill_nouns)
waybill_units(waybill_model)
