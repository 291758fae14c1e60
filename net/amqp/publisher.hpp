// Carries the messages of one loop's AMQP clients into their queues, through the frontend's
// appender, and decides what becomes of them when a queue has gone. On that loop.
#pragma once

#include "net/amqp/memory_publisher.hpp"
#include "net/frontend/appender.hpp"

namespace waybill::amqp {

/// A topic that messages go to directly, and its number of partitions.
struct plain_topic {
  queue_ptr as_queue; ///< not declared
  std::uint32_t partitions = 1;
  key_partitioner partitioner = key_partitioner::fnv1a;
};

/// @param turn chooses for a message without a key
[[nodiscard]] std::uint32_t partition_in(const bound_topic& topic, std::string_view key,
                                         std::uint32_t turn);

/// A message goes to all of its route or is refused, so a binding never loses one in silence.
[[nodiscard]] inline failure bound_topic_missing(const std::string& topic) {
  return {ec::unknown_topic,
          "the exchange is bound to the topic " + topic +
              ", which cannot be found: create the topic, or remove the binding"};
}

class publisher {
public:
  publisher(bridge& over, const home_loop& at_home, catalog& records, queue_desk& queues);

  /// As `partition_writer::append`, or `memory_publisher::send`.
  void send(const queue_ptr& to, std::uint32_t partition, lane_message what);
  /// Forgets a queue whose topic is gone. @returns the queue that has its name now; null: none
  [[nodiscard]] queue_ptr replace_gone(const queue_ptr& queue);
  /// Null: `look_up` has not found it, or it has gone since.
  [[nodiscard]] const plain_topic* known_topic(std::string_view name) const;
  /// @errors `unknown_topic`, once the coordinator agrees
  [[nodiscard]] task<result<void>> look_up(std::string topic);
  /// Adds the route's bound topics to its queues.
  /// @returns one that `look_up` has not found; the route is incomplete then
  [[nodiscard]] std::optional<std::string> add_bound_topics(route& to) const;
  /// `look_up` for each topic of the route that is not known. What fails stays unknown.
  [[nodiscard]] task<> look_up_bound_topics(route of);
  /// As `memory_publisher::exists`.
  [[nodiscard]] pending<result<bool>> exists(const queue_ptr& queue) {
    return to_memory_.exists(queue);
  }
  void tick() {
    out_.tick();
    to_memory_.tick();
  }

  /// This loop's edge counts. The node sees them after `report_counts`.
  [[nodiscard]] gateway_counts& counts() { return out_.counts(); }
  void report_counts() { out_.report_counts(edge_protocol::amqp); }

private:
  [[nodiscard]] task<> handle_missing_topic(queue_ptr queue, publish_lane& lane);
  [[nodiscard]] task<> handle_missing_queue(queue_ptr queue, lane_message message);
  /// The queue's topic is gone.
  void abandon(const queue_ptr& queue, std::vector<lane_message> messages);

  bridge& bridge_;
  const home_loop& at_home_;
  catalog& records_;
  queue_desk& queues_;
  mutable std::map<std::string, plain_topic, std::less<>> topics_; ///< their counts follow a growth
  frontend::appender out_;
  memory_publisher to_memory_;
};

} // namespace waybill::amqp
