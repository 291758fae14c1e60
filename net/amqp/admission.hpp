// Decides when a connection may read its next message: once the node has memory for all of it. So
// a message that was begun can be finished. On the loop.
//
// A client may also interleave messages on several channels, or gather them in a transaction. Such
// connections could fill the memory and all wait for more. So one of them, on all loops, is exempt
// until it has finished what it began; `net.connection-bytes-max` bounds that one.
#pragma once

#include "net/amqp/bridge.hpp"
#include "storage/model/memory_pool.hpp"

#include <deque>
#include <list>

namespace waybill::amqp {

class admission;

/// What the queues of all loops share.
struct admission_state {
  struct loop_slot {
    std::function<void()> wake;           ///< makes that loop try its waiting connections
    std::atomic<bool> has_waiting{false}; ///< and no wake-up is under way
  };
  std::deque<loop_slot> loops; ///< constant once clients are served
  std::atomic<const admission*> exempt{nullptr};
  std::atomic<milliseconds> exhausted_until{milliseconds{0}};
};

/// The connections of one loop that wait for memory, the longest first.
class admission_queue {
public:
  /// Both outlive this.
  admission_queue(bridge& over, admission_state& shared);

  /// Call when memory may have become free.
  void admit_waiting();
  /// Some connection waits for memory that only other connections can free.
  [[nodiscard]] bool is_exhausted() const;

private:
  friend class admission;
  void admit_own();

  bridge& bridge_;
  admission_state& shared_;
  admission_state::loop_slot& slot_;
  std::list<admission*> waiting_;
};

class admission {
public:
  /// What the connection holds when it asks.
  struct holdings {
    bool has_unfinished = false; ///< is freed only by further frames
    bool has_in_flight = false;  ///< is freed by answers, each of which wakes the connection
  };

  /// @param among outlives this @param wake is called when a waiting request has been granted
  admission(admission_queue& among, std::function<void()> wake);
  ~admission() { withdraw(); }
  admission(const admission&) = delete;
  admission& operator=(const admission&) = delete;

  /// Asks for the next message; to be repeated until it is granted. @returns whether it is
  [[nodiscard]] bool request(std::uint64_t bytes, holdings has);
  /// The granted memory. The next request is for another message.
  [[nodiscard]] memory_reservation take() { return std::move(granted_); }
  [[nodiscard]] std::uint64_t granted_bytes() const { return granted_.bytes(); }
  [[nodiscard]] bool is_waiting() const { return waits_since_.has_value(); }
  [[nodiscard]] bool is_exempt() const { return is_exempt_; }
  /// The connection has nothing unfinished.
  void end_exemption();
  /// The connection reads no further message.
  void withdraw();

private:
  friend class admission_queue;
  [[nodiscard]] bool try_exempt();
  [[nodiscard]] bool try_grant();
  void stop_waiting();

  admission_queue& queue_;
  node_memory& memory_;
  const std::function<void()> wake_;
  const memory_account account_;
  memory_reservation granted_;
  std::uint64_t wanted_ = 0;
  bool is_exempt_ = false;
  std::optional<milliseconds> waits_since_;
  std::optional<std::list<admission*>::iterator> place_; ///< in the queue
};

} // namespace waybill::amqp
