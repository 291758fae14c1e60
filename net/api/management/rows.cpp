// A count that is not known is left out, as RabbitMQ does for a queue that is down. A 0 in its
// place would tell an autoscaler or a script that the queue is empty.
#include "net/api/management/rows.hpp"

#include "net/admin/definitions/amqp_arguments.hpp"
#include "net/api/overview/rows.hpp"
#include "net/frontend/request_dispatcher.hpp"
#include "storage/amqp/field_table.hpp"
#include "storage/amqp/policies.hpp"
#include "storage/model/encodings.hpp"

namespace waybill::api::management {

namespace {

constexpr milliseconds rates_age_max{500};

/// Arguments that JSON cannot hold must not keep everybody from reading the list.
template <class Definition>
json definition_row(Definition what) {
  try {
    return admin::rabbitmq_json(what);
  } catch (const client_error&) {
    what.arguments.clear();
    return admin::rabbitmq_json(what);
  }
}

std::string type_of_queue(const model::queue_definition& queue) {
  return std::string{amqp::find_text(queue.arguments, "x-queue-type").value_or("classic")};
}

/// Without `x-delivery-limit`, no number of attempts alone makes a dead letter.
json delivery_limit_of(const model::queue_definition& queue, const std::string& policy) {
  const auto arguments = amqp::effective_arguments(
      amqp::queue_record{.name = queue.name,
                         .arguments = queue.arguments,
                         .policy = std::make_shared<const amqp::policy_record>(
                             amqp::policy_record{.name = queue.policy, .definition = policy})});
  const auto limit = amqp::find_integer(arguments, "x-delivery-limit").value_or(-1);
  return limit < 0 ? json("unlimited") : json(limit);
}

bool has_leader(const topic_info& topic) {
  return !topic.partitions.empty() && topic.partitions.front().state == "leading";
}

void add_rates(queue_metrics& to, const pictured_topic& topic) {
  to.publish_rate = topic.in;
  for (const auto& each : topic.groups)
    if (each.name == amqp::queue_group)
      to.ack_rate = each.rates.out;
  for (const auto& partition : topic.partitions)
    for (const auto& each : partition.report->view.groups)
      if (each.group == amqp::queue_group)
        to.acknowledged += each.counts.acked.count;
}

std::string arguments_hash(const model::binding_definition& binding) {
  return binding.arguments.empty() ? std::string{}
                                   : amqp::digest_text(amqp::canonical_table(binding.arguments));
}

} // namespace

queue_metrics& queue_metrics::operator+=(const queue_metrics& other) {
  ready += other.ready;
  unacknowledged += other.unacknowledged;
  consumers += other.consumers;
  dead_letters += other.dead_letters;
  published += other.published;
  acknowledged += other.acknowledged;
  publish_rate += other.publish_rate;
  ack_rate += other.ack_rate;
  return *this;
}

json queue_metrics::counts() const {
  return {{"messages", ready + unacknowledged},
          {"messages_ready", ready},
          {"messages_unacknowledged", unacknowledged}};
}

json queue_metrics::message_stats() const {
  const auto details = [](double rate) { return json::object({{"rate", shown_rate(rate)}}); };
  return {{"publish", published},        {"publish_details", details(publish_rate)},
          {"deliver_get", acknowledged}, {"deliver_get_details", details(ack_rate)},
          {"ack", acknowledged},         {"ack_details", details(ack_rate)}};
}

queue_rows::queue_rows(const request& asked, const std::vector<model::queue_definition>& queues)
    : asked_{asked}, picture_{value_of(asked.node.requests->cluster_metrics(rates_age_max))} {
  if (queues.size() > 1) {
    for (auto& each : asked.cluster().list_topics())
      topics_[each.name] = std::move(each);
  } else if (!queues.empty()) {
    try {
      topics_[queues.front().topic] = asked.cluster().describe_topic(queues.front().topic);
    } catch (const client_error& e) { // an exclusive queue may have no topic
      if (e.code() != ec::unknown_topic)
        throw;
    }
  }
}

std::optional<queue_metrics> queue_rows::metrics_of(const model::queue_definition& queue) const {
  const auto found = topics_.find(queue.topic);
  if (found == topics_.end() || !has_leader(found->second) ||
      !allows(asked_.by.grants(),
              {need::kind::see_group, queue.topic, std::string{amqp::queue_group}}))
    return std::nullopt;
  const auto& partition = found->second.partitions.front();
  const bool is_stream = type_of_queue(queue) == "stream";
  queue_metrics metrics{.published = partition.next_offset.value};
  if (is_stream)
    metrics.ready = partition.next_offset.value - partition.first_offset.value;
  for (const auto& each : found->second.backlog)
    if (is_stream) {
      metrics.consumers += each.consumers;
    } else if (each.group == amqp::queue_group) {
      metrics.ready = each.waiting + each.delayed;
      metrics.unacknowledged = each.with_consumers;
      metrics.consumers = each.consumers;
      metrics.dead_letters = each.dead;
    }
  if (const auto* pictured = picture_->find(queue.topic))
    add_rates(metrics, *pictured);
  return metrics;
}

json queue_rows::row_of(const model::queue_definition& queue,
                        const std::vector<model::amqp_policy_definition>& policies) const {
  const auto policy = std::ranges::find_if(policies, [&queue](const auto& each) {
    return each.name == queue.policy && each.vhost == queue.vhost;
  });
  const auto definition = policy == policies.end() ? std::string{} : policy->definition;
  auto row = definition_row(queue);
  row.update(json{{"type", type_of_queue(queue)},
                  {"exclusive", queue.exclusive},
                  {"state", "running"},
                  {"policy", queue.policy.empty() ? json() : json(queue.policy)},
                  {"operator_policy", nullptr},
                  {"effective_policy_definition", admin::arguments_json(definition)},
                  {"delivery_limit", delivery_limit_of(queue, definition)}});
  if (const auto topic = topics_.find(queue.topic); topic != topics_.end()) {
    row["waybill_topic"] = queue.topic;
    if (has_leader(topic->second))
      row["node"] = topic->second.partitions.front().leader;
    else
      row["state"] = "down";
  }
  if (const auto metrics = metrics_of(queue)) {
    row.update(metrics->counts());
    row.update(json{{"consumers", metrics->consumers},
                    {"message_stats", metrics->message_stats()},
                    {"waybill_dead_letters", metrics->dead_letters}});
  }
  return row;
}

json row_of(const model::exchange_definition& exchange) {
  auto row = definition_row(exchange);
  if (!exchange.policy.empty())
    row["policy"] = exchange.policy;
  return row;
}

json row_of(const model::binding_definition& binding) {
  auto row = definition_row(binding);
  row["properties_key"] = properties_key(binding);
  return row;
}

std::string properties_key(const model::binding_definition& binding) {
  std::string key;
  for (const char each : percent_encoded(binding.routing_key))
    key += each == '~' ? std::string{"%7E"} : std::string(1, each);
  const auto hash = arguments_hash(binding);
  return hash.empty() && !key.empty() ? key : key + "~" + hash;
}

bool has_properties(const model::binding_definition& binding, std::string_view key) {
  const auto mark = std::min(key.find('~'), key.size());
  return percent_decoded(key.substr(0, mark)) == binding.routing_key &&
         key.substr(std::min(mark + 1, key.size())) == arguments_hash(binding);
}

} // namespace waybill::api::management
