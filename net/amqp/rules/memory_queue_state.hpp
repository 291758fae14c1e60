// The messages and consumers of a queue that lives in the memory of one node: order, credit, times
// and length limits, as in a classic queue of RabbitMQ. Source: docs/amqp.md.
#pragma once

#include "storage/model/types.hpp"

#include <chrono>
#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace waybill::amqp {

/// A message on its way into such a queue.
struct memory_message {
  shared_bytes batch; ///< of this one message
  std::uint32_t body_bytes = 0;
  std::uint8_t priority = 0;
  std::chrono::milliseconds delay{};
  std::chrono::milliseconds time_to_live{}; ///< from its arrival; 0: none
};

struct memory_queue_options {
  std::optional<std::uint64_t> max_length{}, max_bytes{}; ///< of ready messages, and their bodies
  bool refuses_when_full = false;                         ///< otherwise the oldest is dropped
  std::uint8_t priorities = 0;                            ///< the highest
  bool single_active = false;
  std::optional<std::chrono::milliseconds> message_ttl{};
  /// Nothing expires or overflows, because it should go to a dead-letter exchange and cannot. Once
  /// set it stays, or the messages that were spared would go after all.
  bool keeps_all = false;
};

/// Every call that takes the time also delivers what can be delivered.
class memory_queue_state {
public:
  using time = std::chrono::milliseconds; ///< on the steady clock
  using consumer_number = tagged<struct memory_consumer_tag>;
  /// What a message costs beside its bytes.
  static constexpr std::uint64_t message_overhead = 256;

  struct credit {
    std::uint32_t messages = 0; ///< that the consumer may hold; 0: it is paused
    std::uint64_t bytes = 0;    ///< the last message may exceed it
  };
  struct consumer_options {
    credit allowed{};
    std::int32_t priority = 0;
    bool is_exclusive = false;
  };
  struct delivery {
    consumer_number to;
    message_offset offset;
    shared_bytes batch;
    bool is_first = true;
  };
  enum class settlement : std::uint8_t { ack, requeue, reject };
  /// Messages that no consumer will acknowledge.
  struct drops {
    std::uint64_t expired = 0, overflow = 0, rejected = 0;
  };

  void set_options(const memory_queue_options& options, time now);
  /// @returns false: a length limit refuses it
  [[nodiscard]] bool add(memory_message message, time now);
  void pass_time(time now);

  /// @returns false: it or another consumer is exclusive
  [[nodiscard]] bool join(consumer_number who, const consumer_options& options, time now);
  /// What it holds is requeued.
  void leave(consumer_number who, time now);
  void set_credit(consumer_number who, credit allowed, time now);
  /// Delivers one message, whatever the credit. None: no message is ready.
  std::optional<message_offset> take(consumer_number who, time now);
  /// Passes over messages that the consumer does not hold.
  void settle(consumer_number who, const std::vector<offset_range>& messages, settlement how,
              time now);
  /// Removes the messages that no consumer holds. @returns their number
  std::uint64_t purge();

  [[nodiscard]] std::vector<delivery> take_deliveries() { return std::exchange(deliveries_, {}); }
  [[nodiscard]] drops take_drops() { return std::exchange(drops_, {}); }
  [[nodiscard]] std::uint64_t ready() const { return ready_.size(); }
  [[nodiscard]] std::uint64_t delayed() const { return delayed_.size(); }
  /// Ready, delayed and held.
  [[nodiscard]] std::uint64_t messages() const { return messages_; }
  /// Of all these, with their overhead.
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  /// Consumers that are not paused.
  [[nodiscard]] std::uint32_t receiving() const;

private:
  struct entry {
    message_offset offset;
    shared_bytes batch;
    std::uint32_t body_bytes = 0;
    std::uint8_t priority = 0;
    time expires = time::max();
    bool is_first = true;
  };
  struct consumer {
    consumer_number number;
    consumer_options options;
    std::map<message_offset, entry> held{};
    std::uint64_t held_bytes = 0;
    std::uint64_t served_at = 0; ///< consumers of one priority take turns
  };
  [[nodiscard]] consumer* find(consumer_number who);
  [[nodiscard]] consumer* next_consumer();
  /// @param further is counted with the ready messages; null: none
  [[nodiscard]] bool exceeds_limits(const memory_message* further) const;
  /// The ready messages that consumers would hold by now, but for their credit in bytes. They come
  /// first, and count against no length limit.
  [[nodiscard]] std::uint64_t prefetch_left() const;
  void make_ready(entry what);
  [[nodiscard]] entry pop_ready();
  void drop_oldest();
  void release(const entry& what);
  void expire_head(time until);
  message_offset deliver_head(consumer& to);

  memory_queue_options options_;
  std::map<std::pair<int, message_offset>, entry> ready_; ///< by negated priority
  std::multimap<time, entry> delayed_;
  std::deque<consumer> consumers_; ///< the oldest first
  std::vector<delivery> deliveries_;
  drops drops_;
  std::uint64_t next_offset_ = 0, turns_ = 0, messages_ = 0, bytes_ = 0, ready_body_bytes_ = 0;
};

} // namespace waybill::amqp
