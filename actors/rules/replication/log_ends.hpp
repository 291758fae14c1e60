// Where the logs of the other members end: whom a replica asks before it claims, when again, and
// what it has heard. What follows from the answers is decided by actors/rules/replication/election.
// Pure. Source: docs/design.md, section 4 ("Who asks before it claims").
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
    bool has_first = false; ///< one of them can be asked for the first time: it has its time too
  };
  /// Whom to ask now.
  /// @param reachable nodes of the other members, or replicas; what was heard of any other counts
  /// no more
  [[nodiscard]] round ask(milliseconds now, const std::vector<std::uint64_t>& reachable);
  /// @param asked_in the epoch of the question: an answer to an earlier one may be outdated
  void hear(epoch asked_in, std::uint64_t node, const replica_end& what);

  /// What the candidate knows by it.
  void tell(candidate& c, milliseconds now) const;
  [[nodiscard]] epoch current() const { return current_; }

private:
  epoch current_;
  milliseconds since_; ///< when the last one of them was first asked
  milliseconds again_;
  std::map<std::uint64_t, milliseconds> asked_{}; ///< when last
  std::map<std::uint64_t, replica_end> heard_{};
};

} // namespace waybill
