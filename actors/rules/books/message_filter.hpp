// Selects the messages of a partition that a person wants to look at, and bounds how much log one
// look reads. Pure. Source: docs/cli.md.
#pragma once

#include "storage/model/records_codec.hpp"
#include "storage/model/types.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace waybill {

class filter_expression;
struct filter_verdict;

inline constexpr std::uint32_t browsed_messages_max = 1'000;
inline constexpr std::uint64_t browsed_bytes_max = 1u << 20;

/// Where a look begins, and what it is to show.
struct browse_wish {
  enum class start : std::uint8_t {
    offset, ///< from this message on
    time,   ///< from the first message stamped at that time or later
    before  ///< backwards, from the last message before this offset
  };
  start from = start::offset;
  message_offset offset{};          ///< for `offset` and `before`
  wall_time at{};                   ///< for `time`
  std::optional<std::string> key{}; ///< only messages with exactly this key; none: all
  std::uint32_t messages_max = browsed_messages_max;
  std::uint64_t bytes_max = browsed_bytes_max; ///< to examine; the first message may exceed it
  bool only_places = false; ///< only the messages' places and times of publishing
  bool accepts_compressed = false;
  bool wants_groups = false; ///< also each group's standing on the first message found
  std::string filter{};      ///< only messages that match this expression; empty: all
  /// False for a client that knows no transactions: the look omits rolled-back messages, and ends
  /// before the first undecided one.
  bool shows_uncommitted = false;
  friend bool operator==(const browse_wish&, const browse_wish&) = default;
};

/// A message for which a look's filter cannot be evaluated. The look includes it.
struct filter_error {
  message_offset offset;
  std::string reason;
};

/// Fills one look with messages, entry by entry, until the look is full.
class message_filter {
public:
  /// @param expression the parsed `what.filter`, which outlives this; null: none
  explicit message_filter(const browse_wish& what, const filter_expression* expression = nullptr);

  struct choice {
    std::vector<std::uint32_t> positions; ///< in the batch, ascending
    offset_range seen;                    ///< the messages examined; the rest did not fit
    std::vector<filter_error> errors{};   ///< of messages in `positions`
  };
  /// @param batch its first message has the offset `first`
  /// @param within the batch's messages that remain to be examined; not empty
  [[nodiscard]] choice choose(const std::vector<message_view>& batch, message_offset first,
                              offset_range within);
  /// Takes a batch as it is stored, if every message is wanted and the whole batch fits.
  [[nodiscard]] bool takes_whole(std::uint32_t messages, std::uint64_t bytes);
  [[nodiscard]] bool is_full() const { return messages_left_ == 0 || bytes_left_ == 0; }

private:
  [[nodiscard]] filter_verdict verdict_on(const message_view& m) const;
  const std::optional<std::string> key_;
  const filter_expression* const expression_;
  const bool goes_back_;
  std::uint32_t messages_left_;
  std::uint64_t bytes_left_;
  bool has_seen_any_ = false;
};

} // namespace waybill
