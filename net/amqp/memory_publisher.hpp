// Carries one loop's messages into queues that live in memory, on this node or on another one. A
// message is sent once at most. On that loop. Source: docs/amqp.md.
#pragma once

#include "actors/rules/delivery/publish_lane.hpp"
#include "net/amqp/home_loop.hpp"
#include "net/amqp/queue_desk.hpp"
#include "storage/model/edge_counts.hpp"

namespace waybill::amqp {

class memory_publisher {
public:
  /// Decides about a message whose queue has gone, if another queue may have that name by now.
  using missing_queue_handler = std::function<task<>(queue_ptr, lane_message)>;

  /// @param counts gets `stored`
  memory_publisher(bridge& over, const home_loop& at_home, queue_desk& queues,
                   gateway_counts& counts, missing_queue_handler on_missing_queue);
  ~memory_publisher();
  memory_publisher(const memory_publisher&) = delete;
  memory_publisher& operator=(const memory_publisher&) = delete;

  /// For a queue of this node, the waiter may be told before this returns.
  void send(const queue_ptr& to, lane_message what);
  /// Asks the queue's node. @param queue from `memory_queues::locate`
  [[nodiscard]] pending<result<bool>> exists(const queue_ptr& queue);
  void tick();

private:
  struct parcel {
    queue_ptr to;
    lane_message what;
    memory_item item;
  };
  struct sent_frame {
    std::vector<parcel> parcels{};
    std::uint64_t bytes = 0;
  };
  /// The way to one other node.
  struct lane {
    std::shared_ptr<const peer_board::link> link{};
    std::deque<parcel> unsent{};
    std::map<std::uint64_t, sent_frame> sent{}; ///< over `link`, by number
    std::uint64_t sent_bytes = 0;
    std::deque<parcel> unanswered{}; ///< their link has ended
    bool is_due = false;
    task<> watching{};
  };
  void dispatch(parcel what);
  void finish(parcel what, memory_outcome outcome);
  void flush(const std::string& node, lane& of);
  void send_frame(lane& of);
  void answered(const memory_frame& what);
  /// That process has ended, and its queues with it.
  void give_up(lane& of, process_id process);
  [[nodiscard]] task<> watch(lane& of, queue_owner owner);
  void expire(const std::string& node, lane& of);

  bridge& bridge_;
  const home_loop& at_home_;
  queue_desk& queues_;
  gateway_counts& counts_;
  const missing_queue_handler on_missing_queue_;
  const std::shared_ptr<memory_publisher*> alive_ = std::make_shared<memory_publisher*>(this);
  std::map<std::string, lane> lanes_; ///< by node; none is ever removed
  std::uint64_t last_frame_ = 0;
  /// The queues of one message share its batch.
  std::weak_ptr<publish_waiter> last_waiter_;
  memory_message last_message_;
};

} // namespace waybill::amqp
