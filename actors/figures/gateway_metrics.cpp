// Writes each metric about AMQP and Kafka, with its name and help text.
#include "actors/figures/gateway_metrics.hpp"

#include "actors/figures/amqp_metrics.hpp"
#include "actors/figures/kafka_metrics.hpp"
#include "actors/rules/serving/partition_view.hpp"
#include "storage/amqp/names.hpp"
#include "storage/model/text_encoding.hpp"

#include <set>

namespace waybill {

namespace {

/// Clients may send any bytes, and Prometheus refuses a whole page that is not UTF-8.
std::string client_label(std::string_view name, const std::string& value) {
  return label(name, is_utf8(value) ? value : amqp::escaped(value));
}

void add_amqp_metrics(metrics_text& to, const amqp_metrics& of) {
  to.one("waybill_amqp_connections", metric_kind::gauge, "Open AMQP connections.",
         of.connections.load());
  to.one("waybill_amqp_channels", metric_kind::gauge, "Open AMQP channels.", of.channels.load());
  to.one("waybill_amqp_consumers", metric_kind::gauge, "AMQP consumers on this node.",
         of.consumers.load());
  to.begin("waybill_amqp_definitions", metric_kind::gauge,
           "What is declared in the cluster, by kind.");
  to.add(label("kind", "vhost"), of.vhosts);
  to.add(label("kind", "exchange"), of.exchanges);
  to.add(label("kind", "queue"), of.queues);
  to.add(label("kind", "binding"), of.bindings);
  to.add(label("kind", "policy"), of.policies);
  to.one("waybill_amqp_exclusive_bytes", metric_kind::gauge,
         "Memory that this node's exclusive queues use.", of.exclusive_bytes.load());
  to.one("waybill_amqp_published", metric_kind::counter, "Messages that AMQP clients published.",
         of.published.load());
  to.one("waybill_amqp_publishes_failed", metric_kind::counter,
         "Published messages that a queue refused, or did not confirm in time.", of.failed.load());
  to.begin("waybill_amqp_delivered", metric_kind::counter, "Messages sent to AMQP clients.");
  to.add(label("redelivered", "false"), of.delivered);
  to.add(label("redelivered", "true"), of.redelivered);
  to.begin("waybill_amqp_settled", metric_kind::counter,
           "Deliveries that AMQP clients settled, by outcome.");
  to.add(label("outcome", "acknowledged"), of.acknowledged);
  to.add(label("outcome", "requeued"), of.requeued);
  to.add(label("outcome", "rejected"), of.rejected);
  to.begin("waybill_amqp_errors", metric_kind::counter,
           "Channels and connections that the node closed, by reply code.");
  for (std::size_t code = 0; code < of.errors.size(); ++code)
    if (const std::uint64_t times = of.errors[code])
      to.add(label("code", std::to_string(code)), times);
}

void add_kafka_metrics(metrics_text& to, const kafka_metrics& of) {
  to.one("waybill_kafka_connections", metric_kind::gauge, "Open Kafka connections.",
         of.connections.load());
  to.one("waybill_kafka_requests", metric_kind::counter, "Requests of Kafka clients.",
         of.requests.load());
  to.one("waybill_kafka_bad_requests", metric_kind::counter,
         "Malformed, unsupported or oversized requests, which closed their connections.",
         of.bad_requests.load());
  to.one("waybill_kafka_produced", metric_kind::counter, "Records confirmed to Kafka clients.",
         of.produced.load());
  to.one("waybill_kafka_fetched", metric_kind::counter, "Records sent to Kafka clients.",
         of.fetched.load());
  to.begin("waybill_kafka_produce_errors", metric_kind::counter,
           "Batches that were not confirmed, by Kafka's error code.");
  for (int code = -1; const auto& each : of.produce_errors) {
    if (const std::uint64_t times = each)
      to.add(label("code", std::to_string(code)), times);
    ++code;
  }
}

} // namespace

void add_gateway_metrics(metrics_text& to, const figures_board& board) {
  add_amqp_metrics(to, *board.amqp);
  add_kafka_metrics(to, *board.kafka);
}

void add_client_names(metrics_text& to, const figures_board& board,
                      std::span<const board_view::led> partitions) {
  std::set<std::string> topics;
  std::set<std::pair<std::string, std::string>> kafka_groups;
  for (const auto& each : partitions) {
    topics.insert(each.figures->topic);
    if (const auto& view = each.figures->view)
      for (const auto& group : view->groups)
        if (group.policy.kind == group_kind::offsets)
          kafka_groups.emplace(each.figures->topic, group.group);
  }
  to.begin("waybill_amqp_queue_info", metric_kind::gauge,
           "The AMQP queue that a topic holds; always 1.");
  for (const auto& topic : topics)
    if (const auto name = board.amqp->queue_names.find(topic))
      to.add(label("topic", topic) + ',' + label("group", amqp::queue_group),
             client_label("vhost", name->vhost) + ',' + client_label("queue", name->queue), 1);
  to.begin("waybill_kafka_group_info", metric_kind::gauge,
           "The id that Kafka's consumers use for a group; always 1.");
  for (const auto& [topic, group] : kafka_groups)
    to.add(label("topic", topic) + ',' + label("group", group),
           client_label("group_id", board.kafka->group_ids.find(group).value_or(group)), 1);
}

} // namespace waybill
