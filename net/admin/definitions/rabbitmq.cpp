// Reads and writes single objects, and writes a whole file.
#include "net/admin/definitions/rabbitmq.hpp"

#include "net/admin/definitions/amqp_arguments.hpp"
#include "net/admin/definitions/document.hpp"
#include "net/admin/definitions/export.hpp"
#include "net/admin/operation.hpp"
#include "storage/amqp/arguments.hpp"
#include "storage/amqp/field_table.hpp"
#include "storage/amqp/records.hpp"

#include <cmath>

namespace waybill::admin {

namespace {

const json* given_field(const json& object, const char* field) {
  const auto found = object.find(field);
  return found == object.end() || found->is_null() ? nullptr : &*found;
}

std::string text_field(const json& object, const char* field, const char* otherwise = nullptr) {
  const auto* value = given_field(object, field);
  if (!value && otherwise)
    return otherwise;
  if (!value || !value->is_string())
    refuse_field(field, "must be a string");
  return value->get<std::string>();
}

std::string name_field(const json& object, const char* field, const char* otherwise = nullptr) {
  auto name = text_field(object, field, otherwise);
  if (name.empty() || name.size() > amqp::short_text_max)
    refuse_field(field, "must have 1 to 255 bytes");
  return name;
}

bool flag_field(const json& object, const char* field) {
  const auto* value = given_field(object, field);
  if (!value || *value == false || *value == "false")
    return false;
  if (*value != true && *value != "true")
    refuse_field(field, "must be true or false");
  return true;
}

/// Erlang and PHP write an empty table as an empty list.
std::string table_field(const json& object, const char* field) {
  const auto* value = given_field(object, field);
  return !value || value->empty() ? std::string{} : arguments_table(*value, field);
}

template <class Definition>
json rabbitmq_list(const std::vector<Definition>& all, const std::optional<std::string>& vhost) {
  auto list = json::array();
  for (const auto& each : all) {
    if (vhost && each.vhost != *vhost)
      continue;
    list.push_back(rabbitmq_json(each));
    if (vhost)
      list.back().erase("vhost");
  }
  return list;
}

} // namespace

/// The type has had three places and two spellings.
model::vhost_definition rabbitmq_vhost(const json& object) {
  model::vhost_definition vhost{text_field(object, "name")};
  for (const auto* const within : {&object, given_field(object, "metadata")})
    for (const auto* const field : {"default_queue_type", "defaultqueuetype"})
      if (within && within->is_object())
        if (auto type = text_field(*within, field, ""); !type.empty() && type != "undefined")
          vhost.default_queue_type = std::move(type);
  if (!vhost.default_queue_type.empty() && !amqp::is_queue_type(vhost.default_queue_type))
    refuse_field("default_queue_type", "must be classic, quorum or stream");
  return vhost;
}

bool changes_queue_type(const model::vhost_definition& vhost) {
  return !vhost.default_queue_type.empty() && vhost.default_queue_type != "classic";
}

void keep_classic(model::queue_definition& queue,
                  const std::vector<model::vhost_definition>& vhosts) {
  const auto vhost = std::ranges::find(vhosts, queue.vhost, &model::vhost_definition::name);
  if (vhost != vhosts.end() && changes_queue_type(*vhost) &&
      !amqp::find_field(queue.arguments, "x-queue-type"))
    queue.arguments = amqp::table_builder{queue.arguments}.text("x-queue-type", "classic").bytes();
}

model::amqp_policy_definition rabbitmq_policy(const json& object) {
  model::amqp_policy_definition policy{.name = name_field(object, "name"),
                                       .pattern = text_field(object, "pattern"),
                                       .apply_to = text_field(object, "apply-to", "all"),
                                       .definition = table_field(object, "definition"),
                                       .vhost = name_field(object, "vhost", "/")};
  if (std::ranges::count(amqp::policy_target_names, policy.apply_to) == 0)
    refuse_field("apply-to", "must be all, queues, exchanges, classic_queues, quorum_queues or "
                             "streams");
  if (const auto* priority = given_field(object, "priority")) {
    if (!priority->is_number_integer() || std::abs(priority->get<double>()) > INT32_MAX)
      refuse_field("priority", "must be a whole number of 32 bits");
    policy.priority = priority->get<std::int32_t>();
  }
  return policy;
}

model::exchange_definition rabbitmq_exchange(const json& object) {
  return {.name = name_field(object, "name"),
          .type = name_field(object, "type", "direct"),
          .durable = flag_field(object, "durable"),
          .auto_delete = flag_field(object, "auto_delete"),
          .internal = flag_field(object, "internal"),
          .arguments = table_field(object, "arguments"),
          .vhost = name_field(object, "vhost", "/")};
}

model::queue_definition rabbitmq_queue(const json& object) {
  model::queue_definition queue{.name = name_field(object, "name"),
                                .durable = flag_field(object, "durable"),
                                .auto_delete = flag_field(object, "auto_delete"),
                                .arguments = table_field(object, "arguments"),
                                .vhost = name_field(object, "vhost", "/")};
  // A host's default type is not among the arguments.
  if (const auto type = text_field(object, "type", "");
      (type == "quorum" || type == "stream") && !amqp::find_field(queue.arguments, "x-queue-type"))
    queue.arguments = amqp::table_builder{queue.arguments}.text("x-queue-type", type).bytes();
  return queue;
}

model::binding_definition rabbitmq_binding(const json& object) {
  const auto type = text_field(object, "destination_type", "queue");
  if (type != "queue" && type != "exchange")
    refuse_field("destination_type", "must be queue or exchange");
  model::binding_definition binding{.source = name_field(object, "source"),
                                    .destination = name_field(object, "destination"),
                                    .to_exchange = type == "exchange",
                                    .routing_key = text_field(object, "routing_key", ""),
                                    .arguments = table_field(object, "arguments"),
                                    .vhost = name_field(object, "vhost", "/")};
  if (binding.routing_key.size() > amqp::short_text_max)
    refuse_field("routing_key", "has more than 255 bytes");
  return binding;
}

json rabbitmq_json(const model::amqp_policy_definition& policy) {
  return {{"vhost", policy.vhost},
          {"name", policy.name},
          {"pattern", policy.pattern},
          {"apply-to", policy.apply_to},
          {"definition", arguments_json(policy.definition)},
          {"priority", policy.priority}};
}

json rabbitmq_json(const model::exchange_definition& exchange) {
  return {{"name", exchange.name},
          {"vhost", exchange.vhost},
          {"type", exchange.type},
          {"durable", exchange.durable},
          {"auto_delete", exchange.auto_delete},
          {"internal", exchange.internal},
          {"arguments", arguments_json(exchange.arguments)}};
}

json rabbitmq_json(const model::queue_definition& queue) {
  return {{"name", queue.name},
          {"vhost", queue.vhost},
          {"durable", queue.durable},
          {"auto_delete", queue.auto_delete},
          {"arguments", arguments_json(queue.arguments)}};
}

json rabbitmq_json(const model::binding_definition& binding) {
  return {{"source", binding.source},
          {"vhost", binding.vhost},
          {"destination", binding.destination},
          {"destination_type", binding.to_exchange ? "exchange" : "queue"},
          {"routing_key", binding.routing_key},
          {"arguments", arguments_json(binding.arguments)}};
}

json rabbitmq_export(model::amqp_definitions all, const std::optional<std::string>& vhost) {
  const std::string version{amqp::emulated_version};
  json file{{"rabbit_version", version}, {"rabbitmq_version", version}};
  if (!vhost) {
    for (const auto& each : all.vhosts) {
      file["vhosts"].push_back(json::object({{"name", each.name}}));
      if (changes_queue_type(each))
        file["vhosts"].back()["metadata"] = json{{"description", ""},
                                                 {"tags", json::array()},
                                                 {"default_queue_type", each.default_queue_type}};
    }
    for (const auto* list : {"users", "permissions", "topic_permissions", "global_parameters"})
      file[list] = json::array();
  }
  cluster_state state;
  state.amqp = std::move(all);
  const auto lasting = definitions_of(state).amqp;
  file["parameters"] = json::array();
  file["policies"] = rabbitmq_list(lasting.policies, vhost);
  file["queues"] = rabbitmq_list(lasting.queues, vhost);
  file["exchanges"] = rabbitmq_list(lasting.exchanges, vhost);
  file["bindings"] = rabbitmq_list(lasting.bindings, vhost);
  try {
    static_cast<void>(file.dump());
  } catch (const json::type_error&) {
    throw client_error{{ec::bad_argument, "an AMQP name is not UTF-8, so JSON cannot hold it: "
                                          "`waybill definitions export` tells which"}};
  }
  return file;
}

} // namespace waybill::admin
