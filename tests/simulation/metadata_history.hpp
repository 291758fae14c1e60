// One random history of a cluster's metadata: clients change records of every row while ZooKeeper
// is emptied and rolled back, and nodes stop, lose their disks, join and leave.
#pragma once

#include "history_program.hpp"

#include <array>
#include <cstdint>
#include <iosfwd>
#include <string_view>

namespace waybill::simulation {

enum class metadata_mistake : std::uint8_t {
  none,
  coordinator_always_wins,
  revision_by_clock_alone,
  no_evidence_of_deletions,
  tie_takes_the_coordinators,
  revocations_not_merged,
  discards_do_not_pause,
  answer_before_stored,
  removed_nodes_count,
  evicts_on_outdated_record,
  // Of leases:
  answer_before_propagated,
  confirm_before_applied,
  leases_not_reported
};
/// By their numbers.
inline constexpr std::array<std::string_view, 13> metadata_mistake_names{
    "none",
    "coordinator-always-wins",
    "revision-by-clock-alone",
    "no-evidence-of-deletions",
    "tie-takes-the-coordinators",
    "revocations-not-merged",
    "discards-do-not-pause",
    "answer-before-stored",
    "removed-nodes-count",
    "evicts-on-outdated-record",
    "answer-before-propagated",
    "confirm-before-applied",
    "leases-not-reported"};

/// Also runs the seed's history of leases. @param trace gets a line for each event; may be null
[[nodiscard]] history_outcome run_metadata_history(std::uint64_t seed, metadata_mistake planted,
                                                   std::ostream* trace = nullptr);

} // namespace waybill::simulation
