// The queues in this node's memory: exclusive ones, and those of direct reply-to. They have no
// topic, and end with their connection. Any thread. Source: docs/amqp.md.
#pragma once

#include "actors/peer_board.hpp"
#include "net/amqp/bridge.hpp"
#include "net/amqp/rules/memory_frames.hpp"
#include "storage/amqp/records.hpp"
#include "storage/model/edge_counts.hpp"

#include <shared_mutex>

namespace waybill::amqp {

class memory_queue {
public:
  using consumer_number = memory_queue_state::consumer_number;
  /// What a consumer has not heard yet.
  struct news {
    std::vector<memory_queue_state::delivery> deliveries{};
    bool is_closed = false;
  };

  memory_queue(queue_ptr record, const memory_account& memory,
               std::shared_ptr<edge_counters> edges);

  [[nodiscard]] queue_ptr record() const;
  /// Follows a later state of the record, and the time.
  void update(const queue_ptr& record);
  [[nodiscard]] milliseconds age() const;
  [[nodiscard]] std::uint64_t bytes() const;

  [[nodiscard]] memory_outcome add(memory_message message);
  [[nodiscard]] group_count count(const count_wish& request);
  /// @returns the number of messages that it has removed
  std::uint64_t purge();
  /// What consumers hold does not count for `if_empty`: they are all the owner's.
  [[nodiscard]] close_verdict close(const close_wish& conditions);

  // ---- Consumers, as in `memory_queue_state`
  /// @param wake is called on any thread when there is news, and must not call the queue
  /// @errors `unknown_topic`: the queue is closed; `not_allowed`: it is in exclusive use
  [[nodiscard]] result<consumer_number> join(const memory_queue_state::consumer_options& options,
                                             std::function<void()> wake);
  void leave(consumer_number who);
  void set_credit(consumer_number who, memory_queue_state::credit allowed);
  [[nodiscard]] taken_message take(consumer_number who);
  void settle(consumer_number who, const std::vector<offset_range>& messages,
              memory_queue_state::settlement how);
  [[nodiscard]] news take_news(consumer_number who);

private:
  struct inbox {
    std::function<void()> wake;
    std::vector<memory_queue_state::delivery> deliveries{};
  };
  // With `guard_` held.
  /// Passes deliveries on, and counts drops and memory.
  void finish_change();
  void count_dropped(drop_reason why, std::uint64_t messages) const;
  [[nodiscard]] milliseconds unused_for() const;

  const memory_pool& pool_; ///< `memory_` keeps it alive
  const std::shared_ptr<edge_counters> edges_;
  const milliseconds created_at_;
  mutable std::mutex guard_; ///< of all below
  queue_ptr record_;
  memory_queue_state state_;
  memory_reservation memory_;
  std::map<consumer_number, inbox> inboxes_;
  consumer_number last_consumer_;
  milliseconds used_at_;
  bool is_closed_ = false;
};
using memory_queue_ptr = std::shared_ptr<memory_queue>;

class memory_queues {
public:
  /// Takes what other nodes publish, until it ends. `node` outlives it.
  explicit memory_queues(frontend::node_services& node);
  ~memory_queues();
  memory_queues(const memory_queues&) = delete;
  memory_queues& operator=(const memory_queues&) = delete;

  /// It takes the place of an earlier queue with the same topic.
  memory_queue_ptr open(queue_ptr record);
  /// Null: there is none.
  [[nodiscard]] memory_queue_ptr find(std::string_view topic) const;
  /// Likewise, if it is that very queue.
  [[nodiscard]] memory_queue_ptr find(const queue_record& queue) const;
  [[nodiscard]] std::vector<memory_queue_ptr> all() const;
  /// A queue that is not here counts as closed.
  close_verdict close(const queue_record& queue, const close_wish& conditions = {false});
  [[nodiscard]] memory_outcome add(const memory_item& what);
  [[nodiscard]] std::uint64_t used_bytes() const { return pool_->used; }
  /// Without those of direct reply-to.
  [[nodiscard]] std::uint64_t declared_count() const { return declared_; }

  /// A queue of direct reply-to, or one that may have no record yet, by its name alone. It may not
  /// exist. Null: the name tells no node.
  [[nodiscard]] queue_ptr locate(std::string_view vhost, std::string_view name) const;
  /// @param listener gets the outcomes that other nodes send back to that loop, on any thread, and
  /// must not block; empty: none
  void listen(std::size_t loop_index, std::function<void(memory_frame)> listener);

private:
  [[nodiscard]] std::string receive(std::string_view bytes);

  frontend::node_services& node_;
  const std::string own_tag_;
  const std::shared_ptr<memory_pool> pool_ = std::make_shared<memory_pool>();
  std::atomic<std::uint64_t> declared_{0};
  mutable std::shared_mutex guard_; ///< of the next two
  std::map<std::string, memory_queue_ptr, std::less<>> by_topic_;
  std::map<std::size_t, std::function<void(memory_frame)>> listeners_;
};

} // namespace waybill::amqp
