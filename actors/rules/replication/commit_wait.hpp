// Whether a partition can confirm anything now; if not, which nodes it waits for, and since when.
// Pure. Source: docs/internals/replication.md.
#pragma once

#include "storage/model/types.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace waybill {

using std::chrono::milliseconds;

/// The facts about a follower that commits depend on.
struct awaited_replica {
  std::string node;
  bool is_member = false; ///< of the recorded in-sync set: nothing commits without it
  /// Since when the replica is unreachable, or has stored nothing that it was sent; none: it
  /// answers.
  std::optional<milliseconds> silent_since{};
};

struct wait_question {
  std::vector<awaited_replica> others; ///< all replicas that are members, or are to be
  std::size_t min_in_sync = 1;
  std::optional<milliseconds> short_since{}; ///< the set has fewer members than it should
  milliseconds now{};
  milliseconds patience{}; ///< a shorter wait is not reported
};

/// Nothing commits until some of these replicas are back, or have caught up.
struct commit_wait {
  std::vector<std::string> nodes; ///< the nodes of those replicas
  std::size_t needed = 1;         ///< this many of them are enough
  std::size_t answering = 1;      ///< members that answer, the leader included
  milliseconds since{};
};

/// None: the partition confirms, as far as can be seen. A silent member holds up every commit until
/// it is back or has left the set. The set never gets smaller than `min_in_sync`. A member that may
/// leave gets twice the patience.
[[nodiscard]] std::optional<commit_wait> find_wait(const wait_question& q);

/// One sentence, without a full stop. Adds the time and the reason to `undone`, such as
/// `orders/0 has confirmed nothing`.
[[nodiscard]] std::string to_text(const commit_wait& what, const std::string& undone,
                                  std::size_t min_in_sync, wall_time since);

} // namespace waybill
