// What a leader sends to one follower, and when: from where the two logs match on, pipelined, with
// a bound on what is under way. Pure. Source: docs/design.md, section 4 (rule 3, "Follower").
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
    std::size_t messages_max = 4; ///< likewise; what comes meanwhile gathers for the next one
  };
  explicit follower_stream(options o) : options_{o} {}

  /// Both logs have this entry: what follows it is sent next. Forgets what was under way.
  void begin(const log_position& matched, milliseconds now);
  /// It must be found out anew where the logs match: nothing is sent until `begin`.
  void lose();
  [[nodiscard]] bool is_begun() const noexcept { return next_after_.has_value(); }

  /// Behind which entry the next message begins; none: nothing to send, or no room for more.
  /// @param last the end of the leader's log
  [[nodiscard]] std::optional<log_position> next(const log_position& last) const;
  /// A message went out: entries behind the one before it up to `last`, of `bytes`; and the commit
  /// index. `last` as before: an empty message, which tells that alone, and is answered as well.
  void sent(const log_position& last, log_index committed, std::uint64_t bytes, milliseconds now);
  /// The follower has stored a message that ends with `at`. @returns whether such a message is
  /// under way: then `at` is an entry of the leader's log, and all messages before it are answered
  /// too
  [[nodiscard]] bool answered(const log_position& at, milliseconds now);

  /// Everything up to `last` was sent, and answered.
  [[nodiscard]] bool is_even_with(const log_position& last) const {
    return under_way_.empty() && next_after_ == last;
  }
  /// It has everything up to `last`, and no message has told it that so much is committed: one
  /// without entries has to.
  [[nodiscard]] bool must_hear(const log_position& last, log_index committed) const {
    return is_even_with(last) && told_ < committed;
  }
  /// How long the oldest message under way has waited for its answer, or for a sign that the
  /// follower goes on (an answer to an earlier one); zero: none is.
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
