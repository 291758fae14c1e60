// Recognises a lost record, and decides whether a rival may have confirmed anything.
#include "actors/rules/replication/lost_record.hpp"

#include <algorithm>
#include <set>

namespace waybill {

record_finding judge_record(const recorded_set::record& known, epoch leading,
                            const recorded_set::record& found) {
  if (found.current > leading)
    return record_finding::superseded;
  if (found.version < known.version || found.current < leading)
    return record_finding::is_lost;
  return record_finding::stands;
}

/// Another copy may follow in a member's place, but the old copy's promises are unknown.
bool may_write_back(const std::vector<replica_name>& members,
                    const std::vector<std::uint64_t>& replicas,
                    const std::vector<replica_name>& follow, std::size_t min_in_sync) {
  std::set<std::uint64_t> others;
  for (const auto& each : members)
    if (!contains(follow, each))
      others.insert(each.node);
  if (others.empty())
    return true; // nobody could have been elected
  for (const auto node : replicas)
    if (std::ranges::find(follow, node, &replica_name::node) == follow.end())
      others.insert(node);
  return others.size() < std::max<std::size_t>(min_in_sync, 1);
}

} // namespace waybill
