// Carries the messages of one loop's AMQP clients into their queues, through the frontend's
// appender, and decides what becomes of them when a queue has gone. On that loop.
#pragma once

#include "net/amqp/home_loop.hpp"
#include "net/amqp/queue_desk.hpp"
#include "net/frontend/appender.hpp"

namespace waybill::amqp {

/// A topic that messages go to directly, and its number of partitions.
struct plain_topic {
  queue_ptr as_queue; ///< not declared
  std::uint32_t partitions = 1;
};

class publisher {
public:
  publisher(bridge& over, const home_loop& at_home, catalog& records, queue_desk& queues);

  /// As `partition_writer::append`.
  void send(const queue_ptr& to, std::uint32_t partition, lane_message what);
  /// Null: `look_up` has not found it, or it has gone since.
  [[nodiscard]] const plain_topic* known_topic(std::string_view name) const;
  /// @errors `unknown_topic`, once the coordinator agrees
  [[nodiscard]] task<result<void>> look_up(std::string topic);
  void tick() { out_.tick(); }

  /// This loop's edge counts. The node sees them after `report_counts`.
  [[nodiscard]] gateway_counts& counts() { return out_.counts(); }
  void report_counts() { out_.report_counts(edge_protocol::amqp); }

private:
  [[nodiscard]] task<> handle_missing_topic(queue_ptr queue, publish_lane& lane);
  /// The queue's topic is gone.
  void abandon(const queue_ptr& queue, std::vector<lane_message> messages);

  bridge& bridge_;
  const home_loop& at_home_;
  catalog& records_;
  queue_desk& queues_;
  std::map<std::string, plain_topic, std::less<>> topics_;
  frontend::appender out_;
};

} // namespace waybill::amqp
