// Leader epochs as Kafka's clients see them. Pure. Source: docs/internals/delivery.md.
#pragma once

#include "storage/model/records.hpp"

#include <algorithm>
#include <span>

namespace waybill::kafka {

/// A lower number is another broker's, or a client's way to name none.
inline constexpr std::int32_t own_epochs_from = 10'000'000;

/// The protocol has 31 bits, so these are the seconds since 2020. Epochs of one second share a
/// number, which is harmless unless messages were lost between them. -1: the clock is wrong.
[[nodiscard]] constexpr std::int32_t leader_epoch_of(epoch own) {
  constexpr std::int64_t year_2020 = 1'577'836'800;
  const auto seconds = static_cast<std::int64_t>(own.value / 1'000) - year_2020;
  return seconds < own_epochs_from || seconds > INT32_MAX ? -1 : static_cast<std::int32_t>(seconds);
}

struct epoch_end {
  std::int32_t leader_epoch = -1;         ///< the latest that is not after the one asked for
  std::optional<message_offset> offset{}; ///< none: the epoch is yet to come
};

/// The answer to OffsetForLeaderEpoch. @param begins ascending; the last is the leader's own
[[nodiscard]] inline epoch_end end_of_epoch(std::span<const epoch_begin> begins,
                                            message_offset log_end, std::int32_t asked) {
  const auto number = [](const epoch_begin& each) { return leader_epoch_of(each.written); };
  if (asked < 0 || begins.empty() || asked > number(begins.back()))
    return {};
  if (asked < own_epochs_from) // its client must not go back to the start of the log
    return {asked, log_end};
  const auto later = std::ranges::upper_bound(begins, asked, {}, number);
  return {later == begins.begin() ? asked : std::max(number(*std::prev(later)), 0),
          later == begins.end() ? log_end : later->first_offset};
}

} // namespace waybill::kafka
