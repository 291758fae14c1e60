// Brings the batches of one request to their leaders, and repeats where that is safe.
#pragma once

#include "net/api/messages/session_line.hpp"

#include <atomic>
#include <span>

namespace waybill::api {

/// A request's messages for one partition.
struct request_part {
  std::uint32_t partition = 0;
  std::vector<std::size_t> places{}; ///< of its messages in the request; none: a key is claimed
  shared_bytes batch{};
  std::optional<publish_outcome> confirmed{};
  bool may_be_taken = false; ///< it was sent, and not surely refused
};

struct request_sender {
  enum class kind : std::uint8_t {
    plain,   ///< nothing is remembered, so what may be taken is not sent again
    keyed,   ///< by `Idempotency-Key`
    numbered ///< a producer with a name of its own
  };
  kind by = kind::plain;
  open_producer_call producer; ///< without its partitions
  batch_number number;
};

/// Returns when all parts are confirmed, or one is refused, or at `until`. A change of leaders is
/// waited for. @returns why a part is not confirmed; none: all are
[[nodiscard]] std::optional<failure> send_parts(const node_parts& node, request_sender from,
                                                std::span<request_part> parts, due_time until,
                                                const std::atomic<bool>& is_stopping);

} // namespace waybill::api
