# What the command line and the HTTP API share: operations on a cluster, and their JSON.
add_library(waybill_admin STATIC
  answer_json.cpp answer_schema.cpp blocking_api.cpp duration.cpp invisible.cpp json.cpp letter_id.cpp operation.cpp text.cpp when.cpp
  deletion.cpp diagnosis.cpp discards.cpp disposal.cpp open_transactions.cpp outcomes.cpp topic_notes.cpp
  auditing.cpp browsing.cpp clients.cpp cluster.cpp ends.cpp groups.cpp letter_mover.cpp letters.cpp message_json.cpp
  amqp_message.cpp message_record.cpp moving.cpp placement.cpp purging.cpp seeking.cpp topics.cpp tracing.cpp users.cpp verifying.cpp
  amqp.cpp amqp_grants.cpp amqp_queues.cpp amqp_requests.cpp argument.cpp given_arguments.cpp requests.cpp setting_arguments.cpp
  definitions/amqp_arguments.cpp definitions/apply.cpp definitions/definitions.cpp definitions/document.cpp
  definitions/export.cpp definitions/plan.cpp definitions/plan_amqp.cpp definitions/rabbitmq.cpp
  definitions/rabbitmq_import.cpp definitions/policy_conversion.cpp definitions/policy_preview.cpp definitions/route_graph.cpp
  upgrading.cpp edges.cpp filters.cpp transactions.cpp trash.cpp trash_requests.cpp kafka_message.cpp)
target_link_libraries(waybill_admin
  PUBLIC waybill_client waybill_limits waybill_rules $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>)
target_link_libraries(waybill_admin PRIVATE waybill_amqp_rules)
waybill_units(waybill_admin PRECOMPILED json
  HOT messages "^(amqp_message|answer_json|invisible|json|kafka_message|message_json|message_record|text)[.]")
