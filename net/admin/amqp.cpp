// Turns requests into definitions, and the node's list of definitions into views.
#include "net/admin/amqp.hpp"

#include "net/admin/amqp_grants.hpp"
#include "net/admin/amqp_queues.hpp"
#include "net/admin/definitions/amqp_arguments.hpp"
#include "net/admin/definitions/apply.hpp"
#include "net/admin/definitions/document.hpp"
#include "net/admin/definitions/policy_preview.hpp"
#include "net/admin/text.hpp"
#include "net/client/ask.hpp"
#include "storage/amqp/arguments.hpp"
#include "storage/amqp/field_table.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace waybill::admin {

WAYBILL_TABLE(
    amqp_vhost_view, "AmqpVhost", "",
    {
        WAYBILL_JSON(vhost, "vhost"),
        WAYBILL_JSON(queues, "queues"),
        WAYBILL_JSON(topic_prefix, "topic_prefix", "How its topics begin, and its names in grants"),
        WAYBILL_JSON(missing_to_declare, "missing_to_declare",
                     "With check_grants: a grant for lack of which the caller can declare no queue "
                     "or exchange")
            .or_absent(),
        WAYBILL_JSON(missing_to_bind, "missing_to_bind", "Likewise for bindings").or_absent(),
        WAYBILL_JSON(missing_for_policies, "missing_for_policies",
                     "Likewise for setting and deleting policies")
            .or_absent(),
    });
WAYBILL_TABLE(amqp_policy_view, "AmqpPolicy", "",
              {
                  WAYBILL_JSON(policy, "policy"),
                  WAYBILL_JSON(vhost, "vhost"),
                  WAYBILL_JSON(pattern, "pattern"),
                  WAYBILL_JSON(apply_to, "apply_to"),
                  WAYBILL_JSON(priority, "priority"),
                  WAYBILL_JSON(definition, "definition").one_of("object null"),
                  WAYBILL_JSON(matches, "matches", "The queues and exchanges that it applies to"),
              });
WAYBILL_TABLE(
    amqp_binding_view, "AmqpBinding", "",
    {
        WAYBILL_JSON(source, "source").as_bytes(model::if_binary::base64_beside),
        WAYBILL_JSON(destination, "destination").as_bytes(model::if_binary::base64_beside),
        WAYBILL_JSON(destination_type, "destination_type").one_of("queue exchange topic"),
        WAYBILL_JSON(routing_key, "routing_key").as_bytes(model::if_binary::base64_beside),
        WAYBILL_JSON(arguments, "arguments", "Null if a name in them is not UTF-8")
            .one_of("object null"),
        WAYBILL_JSON(vhost, "vhost"),
        WAYBILL_JSON(exclusive, "exclusive",
                     "Only the connection that owns its queue can unbind it")
            .or_absent(),
        WAYBILL_JSON(missing_to_delete, "missing_to_delete",
                     "With check_grants: a grant that the caller lacks to unbind it")
            .or_absent(),
    });
WAYBILL_TABLE(amqp_declared, "AmqpDeclared", "",
              {
                  WAYBILL_JSON(name, "name"),
                  WAYBILL_JSON(vhost, "vhost"),
                  WAYBILL_JSON(created, "created", "False: it existed"),
              });
WAYBILL_TABLE(amqp_deleted, "AmqpDeleted", "",
              {
                  WAYBILL_JSON(name, "name"),
                  WAYBILL_JSON(vhost, "vhost"),
                  WAYBILL_JSON(deleted, "deleted"),
              });

void add_amqp_schemas(schema_set& to) {
  to.add<amqp_exchange_info, amqp_exchange_view, counted_amqp_queue, amqp_queue_details,
         amqp_vhost_view, amqp_policy_view, amqp_binding_view, amqp_declared, amqp_deleted>();
}

client_error amqp_not_found(const std::string& what, std::string_view list_command) {
  return client_error{{ec::not_found, "there is no " + what +
                                          ", or you have no grant on it: see `waybill amqp " +
                                          std::string{list_command} + "`"}};
}

model::amqp_definitions granted_in(admin_api& cluster, const std::string& vhost) {
  auto all = granted_amqp(cluster);
  if (vhost.empty())
    return all;
  if (std::ranges::count(all.vhosts, vhost, &model::vhost_definition::name) == 0)
    throw amqp_not_found("virtual host '" + amqp::escaped(vhost) + "'", "vhost list");
  keep_only_vhost(all, vhost);
  return all;
}

raw_json table_view(std::string_view table) {
  try {
    return {arguments_json(table)};
  } catch (const client_error&) {
    return {};
  }
}

amqp_policy_view policy_view(const model::amqp_policy_definition& policy,
                             const model::amqp_definitions& all) {
  const auto has_it = [&policy](const auto& each) {
    return each.policy == policy.name && each.vhost == policy.vhost;
  };
  const auto matches =
      std::ranges::count_if(all.queues, has_it) + std::ranges::count_if(all.exchanges, has_it);
  return {policy.name,
          policy.vhost,
          policy.pattern,
          policy.apply_to,
          policy.priority,
          table_view(policy.definition),
          static_cast<std::uint64_t>(matches)};
}

amqp_binding_view binding_view(const model::binding_definition& binding) {
  amqp_binding_view view{binding.source,
                         binding.destination,
                         binding.to_exchange ? "exchange" : "queue",
                         binding.routing_key,
                         table_view(binding.arguments),
                         binding.vhost};
  if (const auto topic = amqp::find_text(binding.arguments, amqp::topic_argument);
      topic && binding.to_exchange && binding.destination == amqp::topics_exchange) {
    view.destination = *topic;
    view.destination_type = "topic";
    view.arguments = table_view(amqp::without_field(binding.arguments, amqp::topic_argument));
  }
  return view;
}

amqp_queue_info queue_view(const model::queue_definition& queue, std::uint32_t bindings) {
  return {queue.name,      queue.topic,       bindings,
          queue.exclusive, queue.auto_delete, amqp::shown_arguments(queue.arguments),
          queue.vhost,     queue.policy};
}

namespace {

template <class Definition>
bool has_definition(const std::vector<Definition>& all, const std::string& name) {
  return std::ranges::find(all, name, &Definition::name) != all.end();
}

template <class Info>
std::vector<Info> by_vhost_and_name(std::vector<Info> all) {
  std::ranges::sort(all, {}, [](const Info& each) { return std::tie(each.vhost, each.name); });
  return all;
}

std::string table_from_text(const std::string& text, const std::string& name) {
  try {
    return arguments_table(parse_document(text), name);
  } catch (const client_error& e) {
    throw usage_error{name + " must be a JSON object that AMQP can hold: " + e.what()};
  }
}

amqp_vhost_view vhost_view(const std::string& name, const model::amqp_definitions& all) {
  const auto queues = std::ranges::count(all.queues, name, &model::queue_definition::vhost);
  return {name, static_cast<std::uint64_t>(queues), amqp::topic_prefix_of(name)};
}

model::binding_definition binding_from(const amqp_binding_request& request) {
  model::binding_definition binding{request.source,
                                    request.destination,
                                    request.destination_type != "queue",
                                    request.routing_key,
                                    table_from_text(request.arguments, "arguments"),
                                    request.vhost};
  if (request.destination_type == "topic") {
    binding.destination = amqp::topics_exchange;
    binding.arguments =
        amqp::table_builder{amqp::without_field(binding.arguments, amqp::topic_argument)}
            .text(amqp::topic_argument, request.destination)
            .bytes();
  }
  return binding;
}

/// Arguments are equal whatever their order and the width of their numbers.
std::vector<model::binding_definition> stored_bindings(admin_api& cluster,
                                                       const model::binding_definition& wanted) {
  const auto arguments = amqp::canonical_table(wanted.arguments);
  auto all = granted_in(cluster, wanted.vhost).bindings;
  std::erase_if(all, [&](const model::binding_definition& each) {
    return each.source != wanted.source || each.destination != wanted.destination ||
           each.to_exchange != wanted.to_exchange || each.routing_key != wanted.routing_key ||
           amqp::canonical_table(each.arguments) != arguments;
  });
  return all;
}

template <class Definition>
void expect_new_among(const std::vector<Definition>& all, std::string_view kind,
                      const Definition& wanted) {
  if (has_definition(all, wanted.name))
    throw client_error{{ec::bad_argument, "the " + amqp::named(kind, wanted.name, wanted.vhost) +
                                              " already exists: choose another name"}};
}

model::amqp_policy_definition policy_from(const amqp_policy_request& request) {
  auto policy = request.policy;
  policy.definition = table_from_text(request.definition, "definition");
  return policy;
}

/// @param policy null: it is deleted
std::optional<std::string> warning_of_change(policy_preview& preview, const std::string& name,
                                             const amqp::policy_record* policy) {
  const auto before = preview.state();
  preview.replace(name, policy);
  const auto names = put_at_risk(before, preview.state());
  if (names.empty())
    return std::nullopt;
  return "can drop messages of the " + *names.begin() +
         (names.size() > 1 ? " and " + counted(names.size() - 1, "other") : "");
}

} // namespace

// ---- Lists --------------------------------------------------------------------------------------

std::vector<amqp_vhost_view> list_vhosts(admin_api& cluster) {
  const auto all = granted_in(cluster, {});
  std::vector<amqp_vhost_view> found;
  found.reserve(all.vhosts.size());
  for (const auto& each : all.vhosts)
    found.push_back(vhost_view(each.name, all));
  return found;
}

std::vector<amqp_policy_view> list_policies(admin_api& cluster, const amqp_selection& only) {
  const auto all = granted_in(cluster, only.vhost);
  std::vector<amqp_policy_view> found;
  found.reserve(all.policies.size());
  for (const auto& each : all.policies)
    found.push_back(policy_view(each, all));
  return found;
}

std::vector<amqp_exchange_info> list_exchanges(admin_api& cluster, const amqp_selection& only) {
  if (only.vhost.empty())
    return by_vhost_and_name(cluster.describe_amqp().exchanges);
  const auto all = granted_in(cluster, only.vhost);
  std::map<std::string_view, std::uint32_t> bindings;
  for (const auto& each : all.bindings)
    ++bindings[each.source];
  std::vector<amqp_exchange_info> found;
  found.reserve(all.exchanges.size());
  for (const auto& each : all.exchanges)
    found.push_back({each.name, each.type, bindings[each.name], each.unroutable, each.vhost});
  return by_vhost_and_name(std::move(found));
}

std::vector<amqp_queue_info> list_queues(admin_api& cluster, const amqp_selection& only) {
  if (only.vhost.empty())
    return by_vhost_and_name(cluster.describe_amqp().queues);
  const auto all = granted_in(cluster, only.vhost);
  std::map<std::string_view, std::uint32_t> bindings;
  for (const auto& each : all.bindings)
    bindings[each.destination] += each.to_exchange ? 0 : 1;
  std::vector<amqp_queue_info> found;
  found.reserve(all.queues.size());
  for (const auto& each : all.queues)
    found.push_back(queue_view(each, bindings[each.name]));
  return by_vhost_and_name(std::move(found));
}

std::vector<amqp_binding_view> list_bindings(admin_api& cluster, const amqp_selection& only) {
  const auto all = granted_in(cluster, only.vhost);
  std::set<std::pair<std::string_view, std::string_view>> exclusive;
  for (const auto& each : all.queues)
    if (each.exclusive)
      exclusive.emplace(each.vhost, each.name);
  std::vector<amqp_binding_view> found;
  for (const auto& each : all.bindings)
    if (auto view = binding_view(each);
        (only.source.empty() || view.source == only.source) &&
        (only.destination.empty() || view.destination == only.destination)) {
      view.exclusive = !each.to_exchange && exclusive.contains({each.vhost, each.destination});
      found.push_back(std::move(view));
    }
  std::ranges::stable_sort(found, {}, [](const amqp_binding_view& each) {
    return std::tie(each.vhost, each.source, each.destination, each.routing_key);
  });
  return found;
}

// ---- Warnings -----------------------------------------------------------------------------------

std::optional<std::string> policy_warning(admin_api& cluster, const amqp_policy_request& request) {
  const auto wanted = policy_from(request);
  const auto now = granted_in(cluster, {});
  const auto policy = record_to_set(wanted);
  if (amqp::check_policy(policy)) // the node refuses it, and says why
    return std::nullopt;
  policy_preview preview{now, policy.vhost};
  return warning_of_change(preview, policy.name, &policy);
}

std::optional<std::string> policy_warning(admin_api& cluster, const amqp_removal& request) {
  policy_preview preview{granted_in(cluster, {}), request.vhost};
  return warning_of_change(preview, request.name, nullptr);
}

// ---- Declaring ----------------------------------------------------------------------------------

void expect_new_vhost(admin_api& cluster, const std::string& name) {
  if (has_definition(granted_in(cluster, {}).vhosts, name))
    throw client_error{{ec::bad_argument, "the virtual host '" + amqp::escaped(name) +
                                              "' already exists: choose another name"}};
}

void expect_new(admin_api& cluster, const amqp_policy_request& request) {
  expect_new_among(granted_in(cluster, request.policy.vhost).policies, "policy", request.policy);
}

void expect_new(admin_api& cluster, const amqp_exchange_request& request) {
  expect_new_among(granted_in(cluster, request.exchange.vhost).exchanges, "exchange",
                   request.exchange);
}

void expect_new(admin_api& cluster, const amqp_queue_request& request) {
  expect_new_among(granted_in(cluster, request.queue.vhost).queues, "queue", request.queue);
}

void expect_new(admin_api& cluster, const amqp_binding_request& request) {
  if (!stored_bindings(cluster, binding_from(request)).empty())
    throw client_error{
        {ec::bad_argument, "a binding with this key and these arguments already exists"}};
}

amqp_vhost_view create_vhost(admin_api& cluster, const std::string& name) {
  ask(cluster, model::declare_amqp_request{{.vhosts = {{name}}}});
  return vhost_view(name, granted_in(cluster, {}));
}

amqp_policy_view set_policy(admin_api& cluster, const amqp_policy_request& request) {
  const auto policy = policy_from(request);
  ask(cluster, model::declare_amqp_request{{.policies = {policy}}});
  return policy_view(policy, granted_in(cluster, {}));
}

amqp_declared declare_exchange(admin_api& cluster, const amqp_exchange_request& request) {
  auto exchange = request.exchange;
  exchange.durable = !request.transient;
  exchange.arguments = table_from_text(request.arguments, "arguments");
  const bool existed = has_definition(granted_in(cluster, exchange.vhost).exchanges, exchange.name);
  ask(cluster, model::declare_amqp_request{{.exchanges = {exchange}}});
  return {exchange.name, exchange.vhost, !existed};
}

amqp_declared declare_queue(admin_api& cluster, const amqp_queue_request& request) {
  auto queue = request.queue;
  queue.durable = !request.transient;
  queue.arguments = table_from_text(request.arguments, "arguments");
  const bool existed = has_definition(granted_in(cluster, queue.vhost).queues, queue.name);
  ask(cluster, model::declare_amqp_request{{.queues = {queue}}});
  return {queue.name, queue.vhost, !existed};
}

amqp_binding_view add_binding(admin_api& cluster, const amqp_binding_request& request) {
  const auto binding = binding_from(request);
  ask(cluster, model::declare_amqp_request{{.bindings = {binding}}});
  return binding_view(binding);
}

// ---- Deleting. The node passes over what does not exist, which would hide a mistyped name. ------

amqp_deleted delete_vhost(admin_api& cluster, const amqp_removal& request) {
  // Queues without their host are what an interrupted deletion has left.
  if (const auto all = granted_in(cluster, {});
      !has_definition(all.vhosts, request.name) && vhost_view(request.name, all).queues == 0)
    throw amqp_not_found("virtual host '" + amqp::escaped(request.name) + "'", "vhost list");
  ask(cluster, model::delete_amqp_request{{.vhosts = {{request.name}}}, request.if_empty});
  return {request.name, request.name};
}

amqp_deleted delete_policy(admin_api& cluster, const amqp_removal& request) {
  if (!has_definition(granted_in(cluster, request.vhost).policies, request.name))
    throw amqp_not_found(amqp::named("policy", request.name, request.vhost), "policy list");
  const model::amqp_policy_definition policy{.name = request.name, .vhost = request.vhost};
  ask(cluster, model::delete_amqp_request{{.policies = {policy}}});
  return {request.name, request.vhost};
}

amqp_deleted delete_exchange(admin_api& cluster, const amqp_removal& request) {
  if (!has_definition(granted_in(cluster, request.vhost).exchanges, request.name))
    throw amqp_not_found(amqp::named("exchange", request.name, request.vhost), "exchanges");
  const model::exchange_definition exchange{
      .name = request.name, .type = {}, .vhost = request.vhost};
  ask(cluster, model::delete_amqp_request{{.exchanges = {exchange}}, false, request.if_unused});
  return {request.name, request.vhost};
}

void remove_queue(admin_api& cluster, const amqp_removal& request) {
  const model::queue_definition queue{.name = request.name, .vhost = request.vhost};
  ask(cluster,
      model::delete_amqp_request{{.queues = {queue}}, request.if_empty, request.if_unused});
}

amqp_binding_view delete_binding(admin_api& cluster, const amqp_binding_request& request) {
  const auto wanted = binding_from(request);
  auto all = stored_bindings(cluster, wanted);
  if (all.empty())
    throw amqp_not_found("binding with this key and these arguments from " +
                             amqp::named("exchange", request.source, request.vhost) + " to that " +
                             request.destination_type,
                         "bindings");
  ask(cluster, model::delete_amqp_request{{.bindings = std::move(all)}});
  return binding_view(wanted);
}

} // namespace waybill::admin
