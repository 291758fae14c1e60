// When the coordinator has lost a partition's record, or has an older one, as ZooKeeper has after a
// restore: what its leader concludes, and when it may write the record back. Pure. Source:
// docs/design.md, section 4 ("When the coordinator has lost its records").
#pragma once

#include "actors/rules/replication/in_sync_set.hpp"
#include "actors/rules/replication/replication.hpp"

#include <cstddef>
#include <cstdint>
#include <vector>

namespace waybill {

enum class record_finding : std::uint8_t {
  stands,     ///< it is the one that is known, or follows it
  superseded, ///< a higher epoch has begun
  is_lost     ///< it was there, and is not, or is as it was before: nobody goes back
};

/// @param known as the leader of `leading` saw or wrote it last. Versions only grow, and what one
/// session reads is never older than what it has read
[[nodiscard]] record_finding judge_record(const recorded_set::record& known, epoch leading,
                                          const recorded_set::record& found);

/// Whether a copy knows that a partition's record is none to go by: an epoch is recorded before
/// anybody promises it. Who does not lead cannot tell who was in sync by then, and does not claim.
[[nodiscard]] constexpr bool is_outdated(epoch recorded, epoch promised) {
  return promised > recorded;
}

/// Whether the leader of an epoch may write back that it leads these members. Another one may have
/// been elected in the record that was lost, out of them, and have taken in whoever else was to
/// have a replica. It has confirmed nothing as long as fewer than `min_in_sync` of all these can
/// have promised it a later epoch.
/// @param replicas the numbers of the nodes that are to have one
/// @param follow replicas that have said since the record was lost that they follow this leader,
/// and that they claim nothing; itself included
[[nodiscard]] bool may_write_back(const std::vector<replica_name>& members,
                                  const std::vector<std::uint64_t>& replicas,
                                  const std::vector<replica_name>& follow, std::size_t min_in_sync);

} // namespace waybill
