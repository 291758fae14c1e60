// Finds the writer of a message's queue, and asks the coordinator about a topic that is missing.
#include "net/amqp/publisher.hpp"

#include "actors/admin/topic_requests.hpp"
#include "actors/rules/delivery/transfers.hpp"

namespace waybill::amqp {

namespace {

/// Each loop numbers its own batches, and so needs its own producer. No node's name has a slash.
frontend::appender_options appender_options_of(const bridge& over) {
  const auto index = over.on().index();
  const auto& node = over.node().name();
  return {.producer = producer_of(index == 0 ? node : node + "/" + std::to_string(index)),
          .calls = over.timeout(),
          .message_timeout = over.timeout().duration,
          .timeout_name = "amqp.confirm-timeout"};
}

} // namespace

publisher::publisher(bridge& over, const home_loop& at_home, catalog& records, queue_desk& queues)
    : bridge_{over}, at_home_{at_home}, records_{records}, queues_{queues},
      out_{over.on(), appender_options_of(over)},
      to_memory_{over, at_home, queues, out_.counts(),
                 std::bind_front(&publisher::handle_missing_queue, this)} {}

void publisher::send(const queue_ptr& to, std::uint32_t partition, lane_message what) {
  if (to->in_memory)
    return to_memory_.send(to, std::move(what));
  const partition_id where{to->topic_number, partition};
  auto* writer = out_.find(where);
  if (!writer)
    writer =
        &out_.add(where, to->topic, std::bind_front(&publisher::handle_missing_topic, this, to));
  writer->append(std::move(what));
}

task<> publisher::handle_missing_topic(queue_ptr queue, publish_lane& lane) {
  const bool has_gone = co_await at_home_(queues_.is_gone(queue));
  if (has_gone) {
    abandon(queue, lane.take_all());
    co_return;
  }
  const auto is_there = co_await at_home_(queues_.check_not_lost(queue));
  if (!is_there && is_there.error().code == ec::partition_offline)
    lane.expire(milliseconds::max(), is_there.error());
}

/// Only a fresh view tells whether the name of a queue in memory is another queue's by now.
task<> publisher::handle_missing_queue(queue_ptr queue, lane_message message) {
  const auto known = co_await at_home_(records_.catch_up());
  if (known == freshness::fresh)
    abandon(queue, {std::move(message)});
  else
    message.waiter->failed(catalog::out_of_step());
}

/// This node may have routed by an old view while the queue was declared anew elsewhere. The new
/// queue then gets the messages, since their publisher may have seen it declared.
queue_ptr publisher::replace_gone(const queue_ptr& queue) {
  const auto next = records_.lock_view()->queue_of_topic(queue->topic);
  const bool has_successor =
      next && next->stage == queue_stage::ready &&
      (queue->in_memory ? next->id != queue->id : next->topic_number != queue->topic_number);
  topics_.erase(queue->topic);
  return has_successor ? next : nullptr;
}

void publisher::abandon(const queue_ptr& queue, std::vector<lane_message> messages) {
  const auto next = replace_gone(queue);
  for (auto& each : messages)
    if (next)
      send(next, 0, std::move(each));
    else if (queue->is_declared())
      each.waiter->queue_gone();
    else
      each.waiter->failed({ec::unknown_topic, "the topic " + queue->topic + " was deleted"});
}

std::uint32_t partition_in(const bound_topic& topic, std::string_view key, std::uint32_t turn) {
  return transfer_partition(key, turn, topic.partitions, topic.partitioner);
}

const plain_topic* publisher::known_topic(std::string_view name) const {
  const auto found = topics_.find(name);
  if (found == topics_.end())
    return nullptr;
  auto& [queue, partitions, partitioner] = found->second;
  partitions = bridge_.node().partitions_of(queue->topic_number, partitions);
  return &found->second;
}

std::optional<std::string> publisher::add_bound_topics(route& to) const {
  for (auto& [name, bound] : to.topics) {
    const auto* const topic = known_topic(name);
    if (!topic)
      return name;
    bound = {topic->partitions, topic->partitioner};
    to.queues.push_back(topic->as_queue);
  }
  return std::nullopt;
}

task<> publisher::look_up_bound_topics(route of) {
  for (const auto& each : of.topics)
    if (!known_topic(each.first))
      (void)co_await look_up(each.first);
}

task<result<void>> publisher::look_up(std::string topic) {
  queue_record found{.name = topic, .topic = topic, .stage = queue_stage::ready};
  const auto asked = std::make_shared<const queue_record>(found);
  const model::resolve_topic_request request{topic};
  const auto known = co_await at_home_(queues_.ask(asked, request));
  if (!known)
    co_return known.error();
  const auto& view = **known;
  found.topic_number = view.id;
  if (topics_.size() >= bridge_.node().bounds().partitions.topics_max)
    topics_.clear(); // most have been deleted
  topics_[topic] = {std::make_shared<const queue_record>(std::move(found)),
                    static_cast<std::uint32_t>(view.partitions.size()), view.kafka.partitioner};
  co_return result<void>{};
}

} // namespace waybill::amqp
