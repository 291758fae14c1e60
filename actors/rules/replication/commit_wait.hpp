// Whether a partition can confirm anything now, and if not, whom it waits for, and since when.
// Pure. Source: docs/design.md, section 4 ("A partition that waits").
#pragma once

#include "storage/model/types.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace waybill {

using std::chrono::milliseconds;

/// What commits depend on of a replica that is not the leader's.
struct awaited_replica {
  std::string node;
  bool is_member = false; ///< of the recorded in-sync set: nothing commits without it
  /// Since then it cannot be reached, or has stored nothing of what it was sent; none: it answers.
  std::optional<milliseconds> silent_since{};
};

struct wait_question {
  std::vector<awaited_replica> others; ///< all that are members, or shall be
  std::size_t min_in_sync = 1;
  std::optional<milliseconds> short_since{}; ///< the set has fewer members than it should
  milliseconds now{};
  milliseconds patience{}; ///< what passes sooner is nobody's concern
};

/// Nothing commits, and nothing will before some of these replicas are back, or have caught up.
struct commit_wait {
  std::vector<std::string> nodes; ///< theirs
  std::size_t needed = 1;         ///< so many of them do
  std::size_t answering = 1;      ///< members that do their part, the leader among them
  milliseconds since{};
};

/// None: it confirms, as far as can be seen. A member that is silent holds up every commit until it
/// is back or has left the set, which never gets smaller than `min_in_sync`; one that may leave is
/// given twice the patience.
[[nodiscard]] std::optional<commit_wait> find_wait(const wait_question& q);

/// One sentence, without a full stop. `undone`: `orders/0 has confirmed nothing`; since when and
/// why is added.
[[nodiscard]] std::string to_text(const commit_wait& what, const std::string& undone,
                                  std::size_t min_in_sync, wall_time since);

} // namespace waybill
