// Looks for a match of two logs at two places only, which suffice unless something was lost.
#include "actors/rules/replication/log_match.hpp"

#include <algorithm>

namespace waybill {

log_match match_logs(const replica_log& theirs, const leaders_log& ours) {
  if (ours.position_at(theirs.last.index) == theirs.last)
    return theirs.last;
  const auto known = theirs.committed;
  const auto here = ours.position_at(known.index);
  const auto dropped = ours.dropped();
  const auto is_in_a_range = [&](auto condition) {
    return dropped && std::ranges::any_of(dropped->ranges, condition);
  };
  // The last entry of a dropped range counts as present: the log goes on after it.
  const auto ends_a_range = [&](const log_position& what) {
    return is_in_a_range([&](const dropped_range& each) {
      return each.entries.last == what.index && each.after == what.hash;
    });
  };
  if (ends_a_range(theirs.last))
    return theirs.last;
  if (here == known || ends_a_range(known))
    return known;
  if (is_in_a_range([&](const dropped_range& each) {
        return each.entries.first <= known.index && known.index <= each.entries.last;
      }))
    return log_mismatch::was_dropped;
  if (known.written < ours.forced)
    return log_mismatch::was_given_up;
  const bool is_surely_lacking = known.index > ours.last.index || here; // and not just unreadable
  return theirs.is_member && is_surely_lacking ? log_mismatch::leader_lacks
                                               : log_mismatch::is_unknown;
}

std::span<const entry> entries_behind(const log_position& after, std::span<const entry> read) {
  if (read.empty() || read.front().previous != after.hash)
    return {};
  const auto gap = std::ranges::adjacent_find(
      read, [](const entry& a, const entry& b) { return b.index.value != a.index.value + 1; });
  return {read.begin(), gap == read.end() ? gap : std::next(gap)};
}

} // namespace waybill
