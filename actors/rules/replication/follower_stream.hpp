// Decides which entries a leader sends to one follower, and when. Sending starts where the two logs
// match, is pipelined, and bounds the messages under way. Pure. Source:
// docs/internals/replication.md (rule 3).
#pragma once

#include "storage/model/types.hpp"

#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>

namespace waybill {

using std::chrono::milliseconds;

class follower_stream {
public:
  struct options {
    std::uint64_t bytes_max = 16u << 20; ///< under way; one message goes whatever its size
    std::size_t messages_max = 4;        ///< under way; further entries gather for the next message
  };
  explicit follower_stream(options o) : options_{o} {}

  /// Both logs have this entry, so sending goes on after it. Forgets the messages under way.
  void begin(const log_position& matched, milliseconds now);
  /// The place where the logs match must be found anew: nothing is sent until `begin`.
  void lose();
  [[nodiscard]] bool is_begun() const noexcept { return next_after_.has_value(); }

  /// The entry after which the next message begins; none: nothing to send, or no room for more.
  /// @param last the end of the leader's log
  [[nodiscard]] std::optional<log_position> next(const log_position& last) const;
  /// A message went out with the commit index and `bytes` of entries, from the previous message up
  /// to `last`. An unchanged `last` means an empty message, which carries only the commit index and
  /// is answered too.
  void sent(const log_position& last, log_index committed, std::uint64_t bytes, milliseconds now);
  /// The follower has stored a message that ends with `at`.
  /// @returns whether such a message is under way. Then `at` is an entry of the leader's log, and
  ///   all earlier messages are answered too.
  [[nodiscard]] bool answered(const log_position& at, milliseconds now);

  /// Everything up to `last` was sent, and answered.
  [[nodiscard]] bool is_even_with(const log_position& last) const {
    return under_way_.empty() && next_after_ == last;
  }
  /// The follower has everything up to `last`, but has not been sent this commit index. An empty
  /// message must carry it.
  [[nodiscard]] bool must_hear(const log_position& last, log_index committed) const {
    return is_even_with(last) && told_ < committed;
  }
  /// How long the oldest message under way has waited, counted from its sending or from the last
  /// answer to an earlier message. Zero: no message is under way.
  [[nodiscard]] milliseconds waiting(milliseconds now) const;
  [[nodiscard]] std::uint64_t bytes() const noexcept { return bytes_; }

private:
  struct message {
    log_position last;
    std::uint64_t bytes = 0;
    milliseconds sent{};
  };
  options options_;
  std::optional<log_position> next_after_;
  std::deque<message> under_way_;
  std::uint64_t bytes_ = 0;
  log_index told_; ///< the highest commit index that a message took along
  milliseconds heard_{};
};

} // namespace waybill
