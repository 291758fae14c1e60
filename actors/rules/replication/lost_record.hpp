// A leader's rules for when the coordinator has lost a partition's record, or has an older one
// after a restore. They say how to recognise that, and when to write the record back. Pure.
// Source: docs/internals/replication.md.
#pragma once

#include "actors/rules/replication/in_sync_set.hpp"
#include "actors/rules/replication/replication.hpp"

#include <cstddef>
#include <cstdint>
#include <vector>

namespace waybill {

enum class record_finding : std::uint8_t {
  stands,     ///< the record is the known one, or a later one
  superseded, ///< a higher epoch has begun
  is_lost     ///< the record is gone, or has gone back, which no writer does
};

/// @param known the record as the leader of `leading` last saw or wrote it. Versions only grow, and
///   a session never reads an older record than it has read before.
[[nodiscard]] record_finding judge_record(const recorded_set::record& known, epoch leading,
                                          const recorded_set::record& found);

/// Whether a copy can tell that a partition's record is outdated: an epoch is recorded before any
/// replica promises it. A copy that does not lead cannot tell which replicas were in sync by then,
/// and does not claim.
[[nodiscard]] constexpr bool is_outdated(epoch recorded, epoch promised) {
  return promised > recorded;
}

/// Whether the leader of an epoch may write back that it leads these members. A rival may have been
/// elected from the members in the lost record, and may have added any other wanted replica. The
/// rival has confirmed nothing while fewer than `min_in_sync` of all these can have promised it a
/// later epoch.
/// @param replicas the numbers of the nodes that are to have a replica
/// @param follow the leader, and replicas that have said since the loss that they follow it and
///   claim nothing
[[nodiscard]] bool may_write_back(const std::vector<replica_name>& members,
                                  const std::vector<std::uint64_t>& replicas,
                                  const std::vector<replica_name>& follow, std::size_t min_in_sync);

} // namespace waybill
