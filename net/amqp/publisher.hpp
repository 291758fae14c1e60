// Carries the messages of all AMQP clients of this node into their partitions: one producer session
// for each, so that a thousand clients share one sync. The host of `publish_lane`. On the loop.
#pragma once

#include "actors/rules/amqp/publish_lane.hpp"
#include "net/amqp/queue_desk.hpp"

namespace waybill::amqp {

/// A topic that messages go to directly, and its number of partitions.
struct plain_topic {
  queue_ptr as_queue; ///< not declared
  std::uint32_t partitions = 1;
};

class publisher {
public:
  publisher(bridge& over, catalog& records, queue_desk& queues);
  ~publisher();

  /// The message goes out with all others of this turn of the loop. Its deadline is set here.
  void send(const queue_ptr& to, std::uint32_t partition, lane_message what);
  /// Null: `look_up` has not found it, or it has gone since.
  [[nodiscard]] const plain_topic* known_topic(std::string_view name) const;
  /// @errors `unknown_topic`, once the coordinator agrees
  [[nodiscard]] task<result<void>> look_up(std::string topic);
  /// Gives up late messages, and closes producers that are idle.
  void tick();

private:
  class writer;
  using place = std::pair<topic_id, std::uint32_t>;
  void flush();
  void feed_starved();
  void flush_soon(const place& which);
  /// The writer's topic is gone.
  void abandon(const queue_ptr& queue, std::vector<lane_message> messages);

  bridge& bridge_;
  catalog& records_;
  queue_desk& queues_;
  const std::string name_; ///< of every producer
  std::map<std::string, plain_topic, std::less<>> topics_;
  std::map<place, std::unique_ptr<writer>> writers_;
  std::vector<place> due_;
  /// Writers that wait for memory for a batch, the longest first. A message to many queues is
  /// serialised for a few of them at a time.
  std::deque<place> starved_;
};

} // namespace waybill::amqp
