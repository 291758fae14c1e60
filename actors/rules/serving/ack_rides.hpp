// Decides when acks wait for the next batch, so that both share one commit. A commit costs the same
// whatever small things it carries: a sync on each replica, and the messages between them. Pure.
// Source: docs/internals/delivery.md.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>

namespace waybill {

/// Acks wait only in a *stream*: small batches that each came before, or soon after, the commit of
/// the one before. So the next is expected soon.
class ack_rides {
public:
  using milliseconds = std::chrono::milliseconds;
  static constexpr unsigned stream_batches = 16; ///< in a row make a stream
  static constexpr std::uint64_t batch_bytes_max = 32 * 1'024;
  static constexpr milliseconds gap_max{3};  ///< from a commit to the next batch; covers a linger
  static constexpr milliseconds wait_max{5}; ///< for a batch that does not come

  /// @returns whether acks have waited for this batch
  [[nodiscard]] bool batch_appended(std::uint64_t bytes, milliseconds now) {
    const bool goes_on = bytes <= batch_bytes_max && is_close(now);
    in_a_row_ = goes_on ? std::min(in_a_row_ + 1, stream_batches) : 0;
    ++uncommitted_;
    if (!held_until(now))
      return false;
    hurry(now);
    return true;
  }
  /// Batches of earlier leaders may be told too.
  void batch_committed(milliseconds now) {
    uncommitted_ -= uncommitted_ > 0 ? 1 : 0;
    committed_at_ = now;
  }
  [[nodiscard]] bool is_stream(milliseconds now) const {
    return in_a_row_ == stream_batches && is_close(now);
  }

  /// An ack that may wait was gathered. It does not hold up what is in a hurry.
  void wait(milliseconds now) { leaves_at_ = leaves_at_.value_or(now + wait_max); }
  /// What has gathered must go now.
  void hurry(milliseconds now) { leaves_at_ = now; }
  /// Nothing is gathered any more.
  void left() { leaves_at_.reset(); }
  /// None: nothing is held back.
  [[nodiscard]] std::optional<milliseconds> held_until(milliseconds now) const {
    return leaves_at_ > now ? leaves_at_ : std::nullopt;
  }

private:
  [[nodiscard]] bool is_close(milliseconds now) const {
    return uncommitted_ > 0 || now - committed_at_ <= gap_max;
  }

  unsigned in_a_row_ = 0;
  std::uint64_t uncommitted_ = 0;
  milliseconds committed_at_{};
  std::optional<milliseconds> leaves_at_;
};

} // namespace waybill
