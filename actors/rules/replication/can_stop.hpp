// Which partitions confirm nothing any more when a node is stopped: what a rolling restart asks
// before each step. Pure. Source: docs/design.md, section 4 ("A partition that waits").
#pragma once

#include <cstddef>
#include <set>
#include <span>
#include <string>
#include <vector>

namespace waybill {

/// A partition as the coordinator has it.
struct replica_standing {
  std::string partition;            ///< for people
  std::vector<std::string> in_sync; ///< nodes
  std::size_t min_in_sync = 1;
  bool is_alone = false; ///< it has no other replica
};

/// One that needs the node: it, and what is left of its set.
struct waits_without {
  std::string partition;
  std::vector<std::string> others; ///< nodes in sync that can be reached
  std::size_t min_in_sync = 1;
  bool is_alone = false; ///< it has no other replica
};

/// Those of `all` that would wait, in their order. Where the node has no replica in sync, it is not
/// missed. @param away other nodes that cannot be reached: they count for nothing, also where they
/// have not left the set yet
[[nodiscard]] std::vector<waits_without> waiting_without(const std::string& node,
                                                         std::span<const replica_standing> all,
                                                         const std::set<std::string>& away);

/// For people: whether `node` may be stopped, and if not, what would wait and what helps.
[[nodiscard]] std::string to_text(const std::string& node, std::span<const waits_without> waiting);

} // namespace waybill
