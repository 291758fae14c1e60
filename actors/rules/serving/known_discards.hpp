// Which messages the groups have lost unacknowledged, as far as the replicated state remembers. The
// state forgets most of that when they leave the trash; the log still tells it to a trace. Pure.
#pragma once

#include "actors/rules/serving/trash_requests.hpp"

#include <vector>

namespace waybill {

class groups_state;

/// So many ranges are listed at most, so that the answer about a page of messages stays small.
inline constexpr std::size_t discarded_ranges_max = 20'000;

/// A filter that does not match takes nothing that its group wanted, and is left out. A message may
/// be listed twice for a group: the first has its cause.
[[nodiscard]] std::vector<discarded_range> known_discards(const groups_state& groups,
                                                          offset_range within);

} // namespace waybill
