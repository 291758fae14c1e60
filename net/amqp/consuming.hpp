// The consumers of one channel, and the messages that the client has not acknowledged: delivery
// tags, prefetch, and what each way of settling means. On the loop. Source: docs/amqp.md.
#pragma once

#include "net/amqp/subscription.hpp"
#include "net/frontend/transaction_plan.hpp"

namespace waybill::amqp {

class consuming {
public:
  explicit consuming(channel_scope& scope) : scope_{scope} {}

  // ---- Methods. The caller has found the queue, and checked the grant.
  [[nodiscard]] task<verdict> consume(basic_consume what, queue_ptr queue);
  [[nodiscard]] task<verdict> get(basic_get what, queue_ptr queue);
  /// The queue of an earlier `get`, while its session is open. Null: it has to be found.
  [[nodiscard]] queue_ptr queue_of_getter(const std::string& name) const;
  /// The first step of a cancel: the leaders send the consumer nothing more.
  void end_credit(std::string_view tag);
  /// What the consumer has out stays out until it is settled. @returns its queue; null: no such tag
  queue_ptr cancel(std::string_view tag);
  [[nodiscard]] verdict set_prefetch(const basic_qos& what);
  /// In a transaction it takes effect at `commit`.
  [[nodiscard]] verdict settle(const basic_settle& what);
  /// Gives back all that the client has, uncounted.
  void recover();
  /// The transaction's acks of stored queues, for an atomic commit.
  [[nodiscard]] std::vector<frontend::transaction_input> uncommitted_acks() const;
  [[nodiscard]] std::size_t uncommitted_count() const { return uncommitted_.size(); }
  /// The queues that the coordinator is asked about.
  enum class suspected : std::uint8_t { ended, all };
  /// Drops the transaction's settlements of deleted queues, whose messages cannot return.
  /// @returns whether there were any
  [[nodiscard]] task<bool> forget_deleted_queues(suspected which);
  /// That commit has succeeded, and `commit` has only the other settlements left.
  void acks_committed();
  void commit();
  void roll_back();

  // ---- The channel
  /// Writes waiting messages while there is room, and sends settlements and credit.
  void flush();
  /// The second half of `flush` alone. Acks may wait, as `ack_pacer` decides.
  void flush_settlements() { send_settlements(ack_timing::paced); }
  /// Likewise, but no ack waits any longer.
  void flush_acks();
  /// A message waits for room in the output alone.
  [[nodiscard]] bool waits_for_room() const { return waits_for_room_; }
  void tick(milliseconds now);
  [[nodiscard]] std::uint32_t consumer_count() const {
    return static_cast<std::uint32_t>(consumers_.size());
  }
  [[nodiscard]] std::uint32_t prefetch() const { return prefetch_; }
  [[nodiscard]] std::uint32_t shared_prefetch() const { return shared_prefetch_; }
  [[nodiscard]] std::uint64_t unacked_count() const { return unacked_.size(); }
  /// Ends every subscription. @returns the queues that had consumers
  std::vector<queue_ptr> close(leaving how);

private:
  using subscription_ptr = std::shared_ptr<subscription>;
  struct unacked {
    subscription_ptr from;
    held_delivery which;
    milliseconds deadline;
  };
  struct settlement {
    settle_kind how = settle_kind::ack;
    std::string_view reason{};
  };
  using by_tag = std::map<std::uint64_t, unacked>;
  enum class ack_timing : std::uint8_t { paced, now };

  [[nodiscard]] std::uint32_t credit(const subscription& of) const;
  void add(const subscription_ptr& made);
  /// Null: it is over.
  [[nodiscard]] subscription_ptr find(subscription_id which) const;
  /// By its own prefetch. The channel's shared one is not asked.
  [[nodiscard]] bool may_deliver(const subscription& from) const;
  void line_up(const subscription& which);
  [[nodiscard]] subscription_ptr next_in_line();
  /// @param ready for `basic.get`: how many messages are left @returns false: it was not written
  bool deliver(const subscription_ptr& from, bool no_ack, std::optional<std::uint64_t> ready);
  void deliver_waiting();
  void suspend(subscription& which);
  void suspend_beyond_memory();
  std::uint64_t resume_next();
  void resume_suspended();
  void send_settlements(ack_timing when);
  /// @returns whether the subscription's acks wait for `ack_timer_`
  [[nodiscard]] bool defer_acks(const subscription& of);
  void watch_for_stall(milliseconds now);
  [[nodiscard]] settlement meaning_of(const basic_settle& what) const;
  void carry_out(const unacked& what, const settlement& as);
  void hear_of_end(const subscription_ptr& which, const failure& why);
  [[nodiscard]] task<verdict> open_getter(queue_ptr queue);
  [[nodiscard]] milliseconds patience_of(const subscription& from) const;

  channel_scope& scope_;
  /// A flush looks only at the subscriptions in these, so idle ones cost nothing.
  std::set<subscription_id> news_;
  std::deque<subscription_id> line_;      ///< that have a message to deliver, in turns
  std::deque<subscription_id> parked_;    ///< likewise, but the shared prefetch was used up
  std::set<subscription_id> lined_up_;    ///< in one of these two
  std::deque<subscription_id> suspended_; ///< for lack of memory, the longest first
  std::map<subscription_id, subscription_ptr> open_; ///< also cancelled ones that have messages out
  std::map<std::string, subscription_ptr, std::less<>> consumers_;           ///< by tag
  std::map<std::string, std::pair<subscription_ptr, milliseconds>> getters_; ///< by queue; last use
  std::set<subscription_id> deferred_;                                       ///< whose acks wait
  std::shared_ptr<void> ack_timer_; ///< runs while there are any
  by_tag unacked_;
  std::vector<std::pair<by_tag::node_type, settlement>> uncommitted_;
  std::uint64_t last_tag_ = 0;
  std::uint32_t prefetch_ = 0, shared_prefetch_ = 0;  ///< 0: no bound
  std::uint64_t out_of_consumers_ = 0;                ///< what counts against `shared_prefetch_`
  milliseconds first_deadline_ = milliseconds::max(); ///< no tag has an earlier one
  bool waits_for_room_ = false;
  std::optional<milliseconds> full_since_; ///< the output has had no room for a message
  bool is_throttled_ = false;              ///< some consumer is, until there is room
};

} // namespace waybill::amqp
