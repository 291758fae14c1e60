// Names, types and one sentence for each argument of the requests about AMQP's definitions.
#include "net/admin/amqp_requests.hpp"

#include "net/admin/deletion.hpp"
#include "storage/amqp/records.hpp"

#include <charconv>

namespace waybill::admin {

namespace {

argument vhost_argument(std::string& vhost) {
  return argument{"vhost", value_type::text, "Its virtual host", &vhost}
      .not_empty()
      .by_default("/")
      .as_option("--vhost", "NAME");
}

argument table_argument(std::string& arguments, std::string_view sentence) {
  return argument{"arguments", value_type::object, sentence, &arguments}.as_option("--arguments",
                                                                                   "JSON");
}

argument transient_argument(bool& transient) {
  return {"transient", value_type::flag,
          "Declare it as not durable, to match clients that do; it is stored all the same",
          &transient};
}

argument only_argument(std::string_view name, std::string_view sentence, std::string& value) {
  return argument{name, value_type::text, sentence, &value}.not_empty().as_option(
      "--" + std::string{name}, "NAME");
}

} // namespace

argument_list amqp_list_arguments(amqp_selection& selection) {
  return {only_argument("vhost", "Only this virtual host", selection.vhost)};
}

argument_list list_bindings_arguments(amqp_selection& selection) {
  return amqp_list_arguments(selection) +
         argument_list{only_argument("source", "Only those from this exchange", selection.source),
                       only_argument("destination", "Only those to this queue, exchange or topic",
                                     selection.destination)};
}

argument_list set_policy_arguments(amqp_policy_request& request) {
  using enum value_type;
  auto& policy = request.policy;
  const auto set_priority = [&policy](const std::string& given) {
    const auto* const end = given.data() + given.size();
    const auto read = std::from_chars(given.data(), end, policy.priority);
    return read.ec == std::errc{} && read.ptr == end;
  };
  return {argument{"pattern", text, "A regular expression that names must match", &policy.pattern}
              .required()
              .as_option("PATTERN"),
          argument{"definition", object, "A JSON object, with keys such as max-length",
                   &request.definition}
              .required()
              .as_option("DEFINITION", "JSON"),
          vhost_argument(policy.vhost),
          argument{"apply_to", text, "What it applies to", &policy.apply_to}
              .one_of({amqp::policy_target_names.begin(), amqp::policy_target_names.end()})
              .by_default("all"),
          argument{"priority", position, "Only the highest matching policy applies"}
              .parsed_by(set_priority, "a whole number of 32 bits")
              .by_default("0")
              .as_option("--priority", "N")};
}

argument_list declare_exchange_arguments(amqp_exchange_request& request) {
  using enum value_type;
  auto& exchange = request.exchange;
  return {argument{"type", text, "How it routes", &exchange.type}
              .one_of({"direct", "fanout", "topic", "headers", "x-consistent-hash",
                       "x-delayed-message"})
              .by_default("direct"),
          vhost_argument(exchange.vhost),
          transient_argument(request.transient),
          {"auto_delete", flag, "Delete it with its last binding", &exchange.auto_delete},
          {"internal", flag, "Only other exchanges may publish to it", &exchange.internal},
          table_argument(request.arguments, "A JSON object, with keys such as alternate-exchange")};
}

argument_list declare_queue_arguments(amqp_queue_request& request) {
  return {vhost_argument(request.queue.vhost),
          transient_argument(request.transient),
          {"auto_delete", value_type::flag, "Delete it when its last consumer leaves",
           &request.queue.auto_delete},
          table_argument(request.arguments, "A JSON object, with keys such as x-max-length")};
}

argument_list binding_arguments(amqp_binding_request& request) {
  using enum value_type;
  return {
      argument{"source", text, "An exchange", &request.source}.required().not_empty().as_option(
          "SOURCE"),
      argument{"destination", text, "A queue, an exchange or a topic", &request.destination}
          .required()
          .not_empty()
          .as_option("DESTINATION"),
      argument{"destination_type", text, "What the destination is", &request.destination_type}
          .one_of({"queue", "exchange", "topic"})
          .by_default("queue"),
      argument{"routing_key", text, "The binding's key or pattern", &request.routing_key}.as_option(
          "--routing-key", "KEY"),
      vhost_argument(request.vhost),
      table_argument(request.arguments, "A JSON object, such as the headers to match")};
}

argument_list delete_vhost_arguments(amqp_removal& request) {
  return {{"if_empty", value_type::flag, "Refuse if it has a queue", &request.if_empty}};
}

argument_list delete_policy_arguments(amqp_removal& request) {
  return {vhost_argument(request.vhost)};
}

argument_list delete_exchange_arguments(amqp_removal& request) {
  return {vhost_argument(request.vhost),
          {"if_unused", value_type::flag, "Refuse if a binding leads from it", &request.if_unused}};
}

argument_list delete_queue_arguments(amqp_removal& request) {
  return {vhost_argument(request.vhost),
          {"if_empty", value_type::flag, "Refuse if it has messages or dead letters",
           &request.if_empty},
          {"if_unused", value_type::flag, "Refuse if it has a consumer", &request.if_unused},
          deletion_dry_run_argument(request.dry_run)};
}

} // namespace waybill::admin
