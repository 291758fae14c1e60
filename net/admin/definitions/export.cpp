// Chooses what belongs in a file of definitions, and writes it.
#include "net/admin/definitions/export.hpp"

#include "actors/rules/access/users.hpp"
#include "config/amounts.hpp"
#include "net/admin/definitions/amqp_arguments.hpp"
#include "net/admin/definitions/rabbitmq.hpp"
#include "storage/amqp/field_table.hpp"
#include "storage/amqp/names.hpp"
#include "storage/model/group_settings.hpp"
#include "storage/model/namesakes.hpp"
#include "storage/model/transaction_records.hpp"

namespace waybill::admin {

namespace {

/// A queue's topic is left out, unless it has settings of its own, or its name tells that the
/// queue is not the topic of its name.
void add_topic(definitions& to, const topic_info& topic, const cluster_state& state,
               const std::set<std::string>& queue_topics) {
  const bool is_queue = queue_topics.contains(topic.name);
  topic_definition made{topic.name, {}, !is_queue, !is_queue};
  made.request.settings = change_between(usual_settings(), settings_of_topic(topic));
  if (!is_queue) {
    made.request.partitioner = topic.kafka.partitioner;
    made.request.partitions = static_cast<std::uint32_t>(topic.partitions.size());
    made.request.kept.local = topic.local;
  }
  // A single node's one replica must not become a cluster's.
  if (!is_queue && state.is_clustered && !topic.partitions.empty())
    made.request.kept = {replicas_of(topic), topic.partitions.front().min_in_sync, topic.local,
                         replicas_of(topic) == 1};
  if (!is_queue || !made.request.settings.empty() || topic.name.ends_with(second_queue_suffix))
    to.topics.push_back(std::move(made));
  std::map<std::string, policy_change> groups;
  for (const auto& each : topic.backlog)
    groups.try_emplace(each.group);
  if (const auto listed = state.groups.find(topic.name); listed != state.groups.end())
    for (const auto& each : listed->second)
      if (auto& policy = groups[each.name] = each.policy; policy.kind == group_kind::offsets)
        policy.expires.reset(); // the node gives it one until its first commit
  for (const auto& [name, policy] : groups)
    if (!is_queue || name != amqp::queue_group)
      to.groups.push_back({topic.name, name, {policy, {}}});
}

template <class Value>
json group_value_json(const Value& value) {
  if constexpr (std::is_same_v<Value, milliseconds>)
    return told_span(value);
  else if constexpr (std::is_same_v<Value, overflow_mode>)
    return std::string{overflow_mode_names.at(static_cast<std::size_t>(value))};
  else if constexpr (std::is_same_v<Value, group_kind>)
    return std::string{group_kind_names.at(static_cast<std::size_t>(value))};
  else
    return value;
}

json setting_json(const setting_row& row, const std::string& text) {
  const auto shown = shown_setting(row, text);
  if (row.type == setting_type::flag)
    return shown == "true";
  const auto number = setting_integer(shown);
  return number ? json(*number) : json(shown);
}

json definition_json(const topic_definition& topic) {
  const auto& request = topic.request;
  json object{{"topic", topic.name}};
  if (topic.has_partitions)
    object["partitions"] = request.partitions;
  if (request.kept.replicas != 0)
    object.update(
        json{{"replicas", request.kept.replicas}, {"min_in_sync", request.kept.min_in_sync}});
  if (request.kept.allow_single_replica)
    object["allow_single_replica"] = true;
  if (topic.has_durability)
    object["durability"] = request.kept.local ? "local" : "replicated";
  auto rest = request.settings;
  for (const auto& row : topic_setting_rows()) {
    if (row.name.empty())
      continue;
    const auto given = rest.extract(std::string{row.key});
    if (given || (!row.takes_default && row.type != setting_type::flag))
      object[std::string{row.name}] = setting_json(row, given ? given.mapped() : "");
  }
  if (request.partitioner == key_partitioner::fnv1a)
    object["partitioner"] = "fnv1a";
  for (const auto& [key, text] : rest)
    object["kafka_configs"][key] = text;
  return object;
}

json definition_json(const group_definition& group) {
  const auto& policy = group.request.policy;
  json object{{"topic", group.topic}, {"group", group.name}};
  for_each_group_setting([&]<class Setting>(const Setting& setting) {
    if (setting.terms.is_basic || setting.is_unusual_in(policy))
      object[std::string{setting.row.name}] =
          group_value_json(setting.in(policy).value_or(typename Setting::value{}));
  });
  return object;
}

json definition_json(const user_definition& user) {
  auto limits = json::object();
  for (const auto& [name, value] : user.settings.limits)
    limits[name] = value.value_or(0);
  return {{"user", user.name},
          {"grant", user.settings.grant},
          {"local", user.settings.is_local.value_or(false)},
          {"certificate", user.settings.certify},
          {"limits", std::move(limits)}};
}

json in_vhost(const std::string& vhost, json object) {
  if (vhost != amqp::default_vhost)
    object["vhost"] = amqp_name_json(vhost);
  return object;
}

json definition_json(const model::vhost_definition& vhost) {
  auto object = json::object({{"name", amqp_name_json(vhost.name)}});
  if (changes_queue_type(vhost))
    object["default_queue_type"] = vhost.default_queue_type;
  return object;
}

json definition_json(const model::amqp_policy_definition& policy) {
  return in_vhost(policy.vhost, {{"name", amqp_name_json(policy.name)},
                                 {"pattern", amqp_name_json(policy.pattern)},
                                 {"apply_to", policy.apply_to},
                                 {"priority", policy.priority},
                                 {"definition", arguments_json(policy.definition)}});
}

json definition_json(const model::exchange_definition& exchange) {
  return in_vhost(exchange.vhost, {{"name", amqp_name_json(exchange.name)},
                                   {"type", exchange.type},
                                   {"durable", exchange.durable},
                                   {"auto_delete", exchange.auto_delete},
                                   {"internal", exchange.internal},
                                   {"arguments", arguments_json(exchange.arguments)}});
}

json definition_json(const model::queue_definition& queue) {
  return in_vhost(queue.vhost, {{"name", amqp_name_json(queue.name)},
                                {"durable", queue.durable},
                                {"arguments", arguments_json(queue.arguments)}});
}

json definition_json(const model::binding_definition& binding) {
  return in_vhost(binding.vhost, {{"source", amqp_name_json(binding.source)},
                                  {"destination", amqp_name_json(binding.destination)},
                                  {"destination_type", binding.to_exchange ? "exchange" : "queue"},
                                  {"routing_key", amqp_name_json(binding.routing_key)},
                                  {"arguments", arguments_json(binding.arguments)}});
}

template <class Definition>
json definition_list(const std::vector<Definition>& all) {
  auto list = json::array();
  for (const auto& each : all)
    list.push_back(definition_json(each));
  return list;
}

} // namespace

std::uint32_t replicas_of(const topic_info& topic) {
  return topic.replicas != 0 ? topic.replicas : static_cast<std::uint32_t>(first_replicas(topic));
}

std::string topic_in(const cluster_state& state, std::string_view vhost, std::string_view queue) {
  auto second = amqp::second_topic_of(vhost, queue);
  return state.topics.contains(second) ? second : amqp::topic_of(vhost, queue);
}

definitions definitions_of(const cluster_state& state) {
  definitions all;
  std::set<std::string> queue_topics,
      left_out{std::string{access_topic}, std::string{transactions_topic}};
  for (const auto& each : state.amqp.queues) {
    if (each.exclusive || each.auto_delete || each.name.starts_with("amq.")) {
      left_out.insert(topic_in(state, each.vhost, each.name));
      continue;
    }
    queue_topics.insert(topic_in(state, each.vhost, each.name));
    if (amqp::find_text(each.arguments, "x-queue-type") == "stream") // its arguments say it all
      left_out.insert(topic_in(state, each.vhost, each.name));
    keep_classic(all.amqp.queues.emplace_back(each), state.amqp.vhosts);
  }
  for (const auto& each : state.amqp.vhosts)
    if (each.name != amqp::default_vhost || changes_queue_type(each))
      all.amqp.vhosts.push_back(each);
  all.amqp.policies = state.amqp.policies;
  for (const auto& each : state.amqp.exchanges)
    if (!each.name.empty() && !amqp::is_reserved(each.name))
      all.amqp.exchanges.push_back(each);
  std::map<std::string, const model::binding_definition*> bindings;
  for (const auto& each : state.amqp.bindings)
    if (each.to_exchange || queue_topics.contains(topic_in(state, each.vhost, each.destination)))
      bindings[identity_of(each)] = &each;
  for (const auto& [identity, each] : bindings)
    all.amqp.bindings.push_back(*each);
  for (const auto& [name, each] : state.topics)
    if (!left_out.contains(name))
      add_topic(all, each, state, queue_topics);
  // An inherited `anonymous` is for this machine only. Created from a file, it would admit all.
  for (const auto& [name, each] : state.users)
    if (name != anonymous) {
      user_update settings{
          .grant = each.grants, .certify = each.certificates, .is_local = each.is_local};
      settings.limits.insert(each.limits.begin(), each.limits.end());
      all.users.push_back({name, std::move(settings), {}, true, true, true});
    }
  return all;
}

json definitions_json(const definitions& all) {
  auto amqp = json::object();
  if (!all.amqp.vhosts.empty())
    amqp["vhosts"] = definition_list(all.amqp.vhosts);
  if (!all.amqp.policies.empty())
    amqp["policies"] = definition_list(all.amqp.policies);
  amqp["exchanges"] = definition_list(all.amqp.exchanges);
  amqp["queues"] = definition_list(all.amqp.queues);
  amqp["bindings"] = definition_list(all.amqp.bindings);
  return {{"topics", definition_list(all.topics)},
          {"groups", definition_list(all.groups)},
          {"users", definition_list(all.users)},
          {"amqp", std::move(amqp)}};
}

} // namespace waybill::admin
