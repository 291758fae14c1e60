// Counts the memory of one kind of buffer, for all who hold such buffers. A holder may never have
// more than stays free, so a holder that is stuck leaves room for the others, and a large request
// leaves room for small ones. Source: Choudhury and Hahne, "Dynamic queue length thresholds for
// shared-memory packet switches" (1998).
#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <utility>

namespace waybill {

/// Any thread. Threads that ask at the same moment may pass the limit by one request each.
struct memory_pool {
  std::atomic<std::uint64_t> limit{UINT64_MAX}; ///< bytes
  std::atomic<std::uint64_t> used{0};
  std::atomic<std::uint64_t> denials{0}; ///< requests that found no room, ever
};

/// One holder's part of a pool: a connection's, a partition's. Copies are the same account.
class memory_account {
public:
  /// An account without a limit.
  memory_account() : memory_account{std::make_shared<memory_pool>()} {}
  explicit memory_account(std::shared_ptr<memory_pool> in)
      : state_{std::make_shared<state>(std::move(in))} {}

  [[nodiscard]] std::uint64_t held() const { return state_->held; }
  [[nodiscard]] memory_pool& pool() const { return *state_->pool; }

private:
  friend class memory_reservation;
  struct state {
    explicit state(std::shared_ptr<memory_pool> in) : pool{std::move(in)} {}
    const std::shared_ptr<memory_pool> pool;
    std::atomic<std::uint64_t> held{0};
  };
  std::shared_ptr<state> state_;
};

/// Bytes that count against an account until this ends. It may outlive the account and the node,
/// and end on any thread.
class memory_reservation {
public:
  /// Belongs to no account: it has room for anything, and counts nothing.
  memory_reservation() = default;
  /// Holds nothing yet.
  explicit memory_reservation(const memory_account& of) : account_{of.state_} {}
  memory_reservation(memory_reservation&& other) noexcept
      : account_{std::move(other.account_)}, bytes_{std::exchange(other.bytes_, 0)} {}
  memory_reservation& operator=(memory_reservation&& other) noexcept {
    if (this != &other) {
      resize(0);
      account_ = std::move(other.account_);
      bytes_ = std::exchange(other.bytes_, 0);
    }
    return *this;
  }
  ~memory_reservation() { resize(0); }

  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

  /// Holds `bytes` instead of what it held, whether or not there is room.
  void resize(std::uint64_t bytes) noexcept {
    if (!account_ || bytes == bytes_)
      return;
    const auto change = bytes - std::exchange(bytes_, bytes); // wraps around when it shrinks
    account_->held += change;
    account_->pool->used += change;
  }

  /// As `resize`, if there is room. A pool that is half empty has room for any size, unless the
  /// account holds more elsewhere. @returns false: nothing has changed
  [[nodiscard]] bool try_resize(std::uint64_t bytes) noexcept {
    if (account_ && bytes > bytes_) {
      auto& pool = *account_->pool;
      const std::uint64_t limit = pool.limit;
      const auto free = limit - std::min(limit, pool.used - bytes_);
      if (account_->held - bytes_ + 2 * std::min(bytes, limit / 4) > free) {
        ++pool.denials;
        return false;
      }
    }
    resize(bytes);
    return true;
  }

private:
  std::shared_ptr<memory_account::state> account_;
  std::uint64_t bytes_ = 0;
};

/// The pools of one node. Their limits come from `memory.bytes-max` (config/memory_plan.hpp).
struct node_memory {
  using pool_ptr = std::shared_ptr<memory_pool>;
  /// Messages from their arrival until their answer, in every protocol.
  const pool_ptr publishes = std::make_shared<memory_pool>();
  /// Large calls of native clients while they are read.
  const pool_ptr calls = std::make_shared<memory_pool>();
  /// The large read buffers of AMQP connections.
  const pool_ptr sockets = std::make_shared<memory_pool>();
  /// The batches that the AMQP gateway forms, one for each queue of a message.
  const pool_ptr batches = std::make_shared<memory_pool>();
  /// Batches that leaders hold until they are committed, from whichever node they came.
  const pool_ptr uncommitted = std::make_shared<memory_pool>();
  /// Entries that leaders have read from the disk for consumers that lag.
  const pool_ptr read_ahead = std::make_shared<memory_pool>();
  /// Messages that wait for consumers to read them.
  const pool_ptr deliveries = std::make_shared<memory_pool>();
  /// Compressed batches of Kafka's clients while they are converted.
  const pool_ptr unpacking = std::make_shared<memory_pool>();
  /// What replicas remember of producers and idempotency keys.
  const pool_ptr producers = std::make_shared<memory_pool>();
  /// AMQP connections that are not read, because `publishes` has no room for them.
  std::atomic<std::uint64_t> blocked_connections{0};
};

} // namespace waybill
