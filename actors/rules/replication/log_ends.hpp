// Asks where the other members' logs end before a replica claims. Tracks which nodes to ask, when
// to ask again, and their answers. actors/rules/replication/election judges the answers. Pure.
// Source: docs/internals/replication.md.
#pragma once

#include "actors/rules/replication/election.hpp"

#include <cstdint>
#include <map>
#include <vector>

namespace waybill {

/// Holds for one recorded epoch. Times are of one steady clock.
class log_ends {
public:
  /// @param again how long an answer is awaited before the same node is asked once more
  log_ends(epoch current, milliseconds now, milliseconds again)
      : current_{current}, since_{now}, again_{again} {}

  struct round {
    std::vector<std::uint64_t> whom{};
    /// A node is asked for the first time, and gets its full time to answer.
    bool has_first = false;
  };
  /// The nodes to ask now.
  /// @param reachable nodes of the other members, or replicas; the answers of any other node are
  ///   dropped
  [[nodiscard]] round ask(milliseconds now, const std::vector<std::uint64_t>& reachable);
  /// @param asked_in the epoch of the question: an answer to an earlier one may be outdated
  void hear(epoch asked_in, std::uint64_t node, const replica_end& what);

  /// Fills the answers, and the time spent asking, into the candidate.
  void tell(candidate& c, milliseconds now) const;
  [[nodiscard]] epoch current() const { return current_; }

private:
  epoch current_;
  milliseconds since_; ///< when the latest node was first asked
  milliseconds again_;
  std::map<std::uint64_t, milliseconds> asked_{}; ///< when each node was last asked
  std::map<std::uint64_t, replica_end> heard_{};
};

} // namespace waybill
