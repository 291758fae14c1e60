// The messages that have been delivered to a subscription, and not yet passed on to its client. The
// subscription's credit bounds it.
#pragma once

#include "actors/rules/serving/requests.hpp"
#include "storage/model/memory_pool.hpp"
#include "storage/model/records_codec.hpp"

#include <deque>

namespace waybill::frontend {

class delivery_buffer {
public:
  struct entry {
    chunk what;
    memory_reservation memory;
    std::size_t next = 0;                 ///< the messages before it have been passed on
    std::vector<message_view> contents{}; ///< of its batch, once they are needed
  };
  using message_writer =
      std::function<void(const chunk&, const chunk::message&, const message_view&)>;

  /// @param memory is charged for the batches; none: they are not counted
  explicit delivery_buffer(std::optional<memory_account> memory) : memory_{std::move(memory)} {}

  [[nodiscard]] bool empty() const { return entries_.empty(); }
  /// In the order of delivery. Each has a message left.
  [[nodiscard]] const std::deque<entry>& entries() const { return entries_; }

  void push(chunk what);
  /// Removes the first message, after `write`, which must not change the buffer.
  /// @pre not empty, and the batch is not compressed
  void pop(const message_writer& write);
  /// Removes whole chunks: the first, and further ones while their batches fit into `bytes_max`.
  [[nodiscard]] chunks take(std::uint64_t bytes_max = UINT64_MAX);
  void remove(std::uint32_t partition, const std::vector<offset_range>& messages);
  void remove(std::uint32_t partition);
  void clear() { entries_.clear(); }

private:
  const std::optional<memory_account> memory_;
  std::deque<entry> entries_;
};

} // namespace waybill::frontend
