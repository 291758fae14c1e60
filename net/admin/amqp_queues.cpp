// Adds the leaders' counts to queues, and applies the node's own rules to explain a queue's
// settings.
#include "net/admin/amqp_queues.hpp"

#include "net/admin/definitions/policy_preview.hpp"
#include "net/admin/text.hpp"
#include "storage/amqp/field_table.hpp"
#include "storage/amqp/names.hpp"
#include "storage/amqp/policies.hpp"

#include <algorithm>
#include <map>

namespace waybill::admin {

WAYBILL_TABLE(amqp_queue_counts, "", "",
              {
                  WAYBILL_JSON(ready, "ready", "With delayed messages"),
                  WAYBILL_JSON(unacked, "unacked"),
                  WAYBILL_JSON(consumers, "consumers"),
                  WAYBILL_JSON(dead, "dead", "Dead letters"),
              });
WAYBILL_TABLE(
    counted_amqp_queue, "AmqpQueue", "",
    {
        WAYBILL_JSON(queue, "*"),
        WAYBILL_JSON(
            counts, "counts",
            "Absent for a stream, a queue in memory or without a leader, and unless requested")
            .or_absent(),
    });
WAYBILL_TABLE(amqp_queue_setting, "", "",
              {
                  WAYBILL_JSON(name, "name", "As an argument"),
                  WAYBILL_JSON(value, "value", "Text as it is, and any other value as JSON"),
                  WAYBILL_JSON(source, "source").one_of("argument policy"),
              });
WAYBILL_TABLE(amqp_queue_details, "AmqpQueueDetails", "",
              {
                  WAYBILL_JSON(queue, "*").except("bindings"),
                  WAYBILL_JSON(type, "type"),
                  WAYBILL_JSON(durable, "durable"),
                  WAYBILL_JSON(bindings, "bindings"),
                  WAYBILL_JSON(settings, "settings",
                               "What the arguments and the policy give together"),
                  WAYBILL_JSON(policies, "policies",
                               "All that match, by priority and name. Only the first one applies"),
              });

namespace {

std::vector<amqp_policy_view> matching_policies(const model::queue_definition& queue,
                                                const model::amqp_definitions& all) {
  const auto record = record_of(queue);
  std::vector<amqp_policy_view> found;
  for (const auto& each : all.policies)
    if (amqp::policy_matcher{std::make_shared<const amqp::policy_record>(record_of(each))}
            .applied_to(record))
      found.push_back(policy_view(each, all));
  std::ranges::sort(found, [](const amqp_policy_view& a, const amqp_policy_view& b) {
    return std::tie(b.priority, a.policy) < std::tie(a.priority, b.policy);
  });
  return found;
}

std::vector<amqp_queue_setting> settings_in_effect(const model::queue_definition& queue,
                                                   const model::amqp_definitions& all) {
  auto record = record_of(queue);
  for (const auto& each : all.policies)
    if (each.name == queue.policy)
      record.policy =
          amqp::policy_matcher{std::make_shared<const amqp::policy_record>(record_of(each))}
              .applied_to(record);
  const auto declared = table_view(queue.arguments).value;
  const auto effective = table_view(amqp::effective_arguments(record)).value;
  std::vector<amqp_queue_setting> settings;
  for (const auto& each : effective.items()) {
    const bool is_declared =
        declared.contains(each.key()) && declared.at(each.key()) == each.value();
    settings.push_back({each.key(),
                        each.value().is_string()
                            ? each.value().get<std::string>()
                            : each.value().dump(-1, ' ', false, json::error_handler_t::replace),
                        is_declared ? "argument" : "policy"});
  }
  return settings;
}

} // namespace

std::vector<counted_amqp_queue> count_queues(admin_api& cluster,
                                             std::vector<amqp_queue_info> queues) {
  std::map<std::string, amqp_queue_counts> by_topic;
  for (const auto& topic : queues.empty() ? std::vector<topic_info>{} : cluster.list_topics())
    for (const auto& each : topic.backlog)
      if (each.group == amqp::queue_group && !topic.partitions.empty() &&
          topic.partitions.front().state == "leading")
        by_topic[topic.name] = {each.waiting + each.delayed, each.with_consumers, each.consumers,
                                each.dead};
  std::vector<counted_amqp_queue> all;
  all.reserve(queues.size());
  for (auto& each : queues) {
    const auto found = by_topic.find(each.topic);
    all.push_back(
        {std::move(each), found == by_topic.end() ? std::nullopt : std::optional{found->second}});
  }
  return all;
}

amqp_queue_details describe_queue(admin_api& cluster, const std::string& name,
                                  const std::string& vhost) {
  const auto all = granted_in(cluster, vhost.empty() ? std::string{amqp::default_vhost} : vhost);
  const auto queue = std::ranges::find(all.queues, name, &model::queue_definition::name);
  if (queue == all.queues.end())
    throw amqp_not_found(amqp::named("queue", name, vhost), "queues");
  amqp_queue_details details{
      queue_view(*queue, 0),
      std::string{amqp::find_text(queue->arguments, "x-queue-type").value_or("classic")},
      queue->durable};
  for (const auto& each : all.bindings)
    if (!each.to_exchange && each.destination == name)
      details.bindings.emplace_back(binding_view(each)).exclusive = queue->exclusive;
  details.settings = settings_in_effect(*queue, all);
  details.policies = matching_policies(*queue, all);
  return details;
}

std::string queue_label(std::string_view queue, std::string_view vhost) {
  constexpr std::size_t characters_max = 255;
  return printable(queue, characters_max) + (vhost.empty() || vhost == amqp::default_vhost
                                                 ? ""
                                                 : " in " + printable(vhost, characters_max));
}

} // namespace waybill::admin
