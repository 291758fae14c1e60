// One random history of a topic that grows and is compacted, with its recovery and a restore.
// Source: docs/internals/growth.md, docs/internals/compaction.md.
#pragma once

#include "tests/simulation/history_program.hpp"
#include "tests/simulation/world.hpp"

#include <array>

namespace waybill::simulation {

enum class topic_mistake : std::uint8_t {
  none,
  born_before_split,
  groups_not_copied,
  group_without_count,
  count_before_duplicate,
  reroute_after_timeout,
  gate_on_delivery,
  gate_on_silence,
  gate_without_grandparent,
  unpinned_key,
  lower_count,
  undecided_supersedes,
  rolled_back_supersedes,
  early_tombstone,
  newest_pieces_first,
  piece_after_void,
  dropped_by_offsets,
  restore_only_backlogs
};

/// By their numbers.
inline constexpr std::array<std::string_view, 18> topic_mistake_names{"none",
                                                                      "born-before-split",
                                                                      "groups-not-copied",
                                                                      "group-without-count",
                                                                      "count-before-duplicate",
                                                                      "reroute-after-timeout",
                                                                      "gate-on-delivery",
                                                                      "gate-on-silence",
                                                                      "gate-without-grandparent",
                                                                      "unpinned-key",
                                                                      "lower-count",
                                                                      "undecided-supersedes",
                                                                      "rolled-back-supersedes",
                                                                      "early-tombstone",
                                                                      "newest-pieces-first",
                                                                      "piece-after-void",
                                                                      "dropped-by-offsets",
                                                                      "restore-only-backlogs"};

[[nodiscard]] history_outcome run_topic_history(std::uint64_t seed, topic_mistake planted,
                                                world::telling told = world::telling::nothing);

} // namespace waybill::simulation
