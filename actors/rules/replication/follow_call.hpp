// A node's answer when a leader calls its copy of a partition to follow. Pure.
// Source: docs/internals/replication.md.
#pragma once

#include "storage/model/types.hpp"

#include <cstdint>

namespace waybill {

/// A node's copy, as it is when a leader calls.
struct called_copy {
  bool is_there = false; ///< under a name that is known
  /// The copy has lost something. Its other entries may exist nowhere else, so it stays until a
  /// leader lets it go.
  bool is_given_up = false;
  bool leads = false;
  bool claims = false;
  epoch current; ///< the newest epoch that its node knows
};

/// A copy that does not follow now is called again, unless the leader is outdated.
enum class follow_call : std::uint8_t {
  follows,
  is_absent,    ///< there is no copy yet
  is_damaged,   ///< and so given up: the leader must let it begin anew
  begins_anew,  ///< the leader has let the old copy go
  is_outdated,  ///< a higher epoch than the caller's has begun
  leads_itself, ///< in an epoch that is over: that leader must end first
  claims_itself ///< the next epoch: that claim must be settled first
};
/// @param begin_anew the leader lets the copy's entries go
[[nodiscard]] constexpr follow_call judge_call(const called_copy& own, epoch leading,
                                               bool begin_anew) {
  if (own.is_given_up && !begin_anew)
    return follow_call::is_damaged;
  if (!own.is_there && !own.is_given_up)
    return follow_call::is_absent;
  if (leading < own.current)
    return follow_call::is_outdated; // it must not end a copy that a later leader counts on
  if (begin_anew)
    return follow_call::begins_anew;
  if (own.leads)
    return follow_call::leads_itself;
  return own.claims ? follow_call::claims_itself : follow_call::follows;
}

} // namespace waybill
