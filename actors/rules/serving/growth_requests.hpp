// What the leader of an added partition asks of its parent, or any leader of a sibling. Plain
// values. Source: docs/internals/growth.md.
#pragma once

#include "storage/model/records.hpp"

namespace waybill {

/// How long a subscription waits for partitions without a leader, or whose leader does not answer.
inline constexpr milliseconds leader_wait{1'000};

/// It can safely be repeated.
struct parent_request {
  count_history counts{}; ///< up to the child's birth; none: a sibling asks for the groups
  milliseconds grace{};
  std::vector<std::string> gated{}; ///< the groups that wait; none: the child is not born yet
};

struct inherited_group {
  std::string name{};
  group_policy policy{};
};

/// A deleted group that a restore must bring back in an added partition too.
struct removed_group {
  inherited_group group{};
  discard_terms terms{};
};

/// Why an ordered group gets nothing from an added partition yet.
struct closed_gate {
  std::string group{};
  std::uint32_t partition = 0;
  /// The first that it has to settle there. None: the grace period lasts, or the group is missing.
  std::optional<message_offset> message{};
};

/// The parent's split is committed.
struct parent_response {
  log_index index{};                     ///< at or after the split
  std::vector<inherited_group> groups{}; ///< for a birth, or a sibling
  std::vector<closed_gate> closed{};     ///< of the gated groups
  bool is_complete = false;              ///< for a sibling: no partition has further groups
  std::vector<removed_group> removed{};  ///< for a birth
};

} // namespace waybill
