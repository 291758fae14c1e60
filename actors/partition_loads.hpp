// What the leader of each partition holds uncommitted. Sessions of Kafka's clients reserve their
// share before they send a batch, so that they can wait where others are refused. Any thread.
// Source: docs/internals/architecture.md.
#pragma once

#include "storage/model/error.hpp"
#include "storage/model/memory_pool.hpp"
#include "storage/model/types.hpp"

#include <chrono>
#include <map>
#include <mutex>

namespace waybill {

using std::chrono::milliseconds;

/// The batch that has waited longest for some room. Sessions poll, so without this a busy one would
/// take all room as it is freed. Batches are known by their time of arrival.
class longest_waiter {
public:
  /// Whether a much older batch waits.
  [[nodiscard]] bool goes_before(milliseconds arrived, milliseconds now) const;
  /// Holds for a moment, so the batch has to repeat it while it waits.
  void enter(milliseconds arrived, milliseconds now);
  void leave(milliseconds arrived);

private:
  mutable std::mutex guard_;
  milliseconds arrived_{}, expires_{};
};

struct partition_load {
  explicit partition_load(memory_account account) : memory{std::move(account)} {}

  const memory_account memory;
  std::atomic<std::uint64_t> tickets{0};
  longest_waiter waiter;
};

/// Counts one batch until the leader has answered it.
class batch_ticket {
public:
  using flag = std::shared_ptr<std::atomic<bool>>;

  batch_ticket(std::shared_ptr<partition_load> load, memory_reservation reserved)
      : memory{std::move(reserved)}, load_{std::move(load)} {
    ++load_->tickets;
  }
  ~batch_ticket() { --load_->tickets; }
  batch_ticket(const batch_ticket&) = delete;
  batch_ticket& operator=(const batch_ticket&) = delete;

  memory_reservation memory;
  /// Is set when a batch of this session and partition is refused that its client will send again.
  /// No later one may overtake it. Null: the batch has a sequence number, which ensures that.
  flag is_halted;
  bool is_lowest = false; ///< as in `kafka::batch_options`

private:
  const std::shared_ptr<partition_load> load_;
};

/// Whether a Kafka client sends a batch again to the same leader after this refusal.
[[nodiscard]] bool is_backpressure(ec code);
/// Of a batch behind a halted one.
[[nodiscard]] failure behind_refused_batch();

class partition_loads {
public:
  /// The same one while somebody holds it.
  [[nodiscard]] std::shared_ptr<partition_load> of(partition_id partition,
                                                   const node_memory& memory);

  longest_waiter storage_waiter, unpacking_waiter; ///< for the room that all partitions share

private:
  std::mutex guard_;
  std::map<partition_id, std::weak_ptr<partition_load>> loads_;
  std::size_t sweep_at_ = 0; ///< a size
};

} // namespace waybill
