// Chooses the messages beyond a length limit.
#include "actors/rules/delivery/drop_head.hpp"

#include <algorithm>

namespace waybill {

std::uint64_t body_bytes_in(const offset_set& messages, const body_sizes& sizes) {
  std::uint64_t bytes = 0;
  for (const auto& range : messages.ranges())
    bytes += sizes.bytes(range);
  return bytes;
}

void drop_head::begin(const group& g, message_offset inherited_end, const moment& now) {
  inherited_end_ = inherited_end;
  if (inherited_end > g.floor())
    leases_end_ = now.steady + g.policy().lease;
  if (g.policy().overflow == overflow_mode::dead_letter) {
    length_max_ = g.policy().max_length.value_or(UINT64_MAX);
    bytes_max_ = g.policy().max_bytes.value_or(UINT64_MAX);
  }
}

offset_set drop_head::take_inherited(const group_policy& policy, offset_set& waiting) const {
  if (!leases_end_ && (policy.max_length.value_or(UINT64_MAX) < length_max_ ||
                       policy.max_bytes.value_or(UINT64_MAX) < bytes_max_))
    return {};
  const offset_range earlier{message_offset{}, inherited_end_};
  offset_set inherited{waiting.inside(earlier)};
  waiting.remove(earlier);
  return inherited;
}

offset_set drop_head::excess(const group_policy& policy, offset_set waiting,
                             const body_sizes& sizes) {
  const auto length_max = policy.max_length.value_or(UINT64_MAX);
  const auto bytes_max = policy.max_bytes.value_or(UINT64_MAX);
  const auto inherited = take_inherited(policy, waiting);
  auto length = waiting.count();
  auto bytes = policy.max_bytes ? body_bytes_in(waiting, sizes) : 0;
  offset_set dropped;
  for (const auto& range : waiting.ranges()) {
    offset_range oldest{range.first, range.first};
    for (; oldest.end < range.end && (length > length_max || bytes > bytes_max); --length) {
      bytes -= std::min(bytes, sizes.bytes(just(oldest.end)));
      oldest.end = after(oldest.end);
    }
    if (dropped.add(oldest) == 0)
      break;
  }
  awaits_leases_ = !inherited.empty();
  // Once newer messages fill the limit by themselves, the earlier leader would have kept none.
  if (!leases_end_ && (!dropped.empty() || length >= length_max))
    dropped.unite(inherited);
  return dropped;
}

} // namespace waybill
