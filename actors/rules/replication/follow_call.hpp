// What a node makes of a leader that calls its copy of a partition to follow. Pure. Source:
// docs/design.md, section 4 ("The record", "Leader").
#pragma once

#include "storage/model/types.hpp"

#include <cstdint>

namespace waybill {

/// A node's copy, as it is when a leader calls.
struct called_copy {
  bool is_there = false; ///< under a name that is known
  /// It has lost something. What else it has may be nowhere else, so it stays until a leader lets
  /// it go.
  bool is_given_up = false;
  bool leads = false;
  bool claims = false;
  epoch current; ///< the newest of which its node knows
};

/// Whoever does not follow now is called again, but by a leader that is `outdated`.
enum class follow_call : std::uint8_t {
  follows,
  is_absent,    ///< there is no copy yet
  is_damaged,   ///< and so given up: the leader is to let it begin anew
  begins_anew,  ///< it was let go
  is_outdated,  ///< the call: a higher epoch has begun
  leads_itself, ///< in an epoch that is over: that is to end first
  claims_itself ///< the next epoch: that is to be settled first
};
/// @param begin_anew the leader lets go what the copy has
[[nodiscard]] constexpr follow_call judge_call(const called_copy& own, epoch leading,
                                               bool begin_anew) {
  if (own.is_given_up && !begin_anew)
    return follow_call::is_damaged;
  if (!own.is_there && !own.is_given_up)
    return follow_call::is_absent;
  if (begin_anew)
    return follow_call::begins_anew;
  if (leading < own.current)
    return follow_call::is_outdated;
  if (own.leads)
    return follow_call::leads_itself;
  return own.claims ? follow_call::claims_itself : follow_call::follows;
}

} // namespace waybill
