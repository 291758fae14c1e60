// Union, intersection and difference of sorted offset ranges.
#include "actors/rules/delivery/offset_ranges.hpp"

#include <algorithm>

namespace waybill {

void add_behind(offset_ranges& to, const offset_range& r) {
  if (r.first >= r.end)
    return;
  if (!to.empty() && r.first <= to.back().end)
    to.back().end = std::max(to.back().end, r.end);
  else
    to.push_back(r);
}

offset_ranges to_set(std::vector<offset_range> ranges) {
  std::ranges::sort(ranges);
  offset_ranges all;
  for (const auto& each : ranges)
    add_behind(all, each);
  return all;
}

offset_ranges common(const offset_ranges& a, const offset_ranges& b) {
  offset_ranges both;
  for (auto x = a.begin(), y = b.begin(); x != a.end() && y != b.end();) {
    add_behind(both, {std::max(x->first, y->first), std::min(x->end, y->end)});
    x->end < y->end ? ++x : ++y;
  }
  return both;
}

offset_ranges without(const offset_ranges& a, const offset_ranges& b) {
  offset_ranges rest;
  auto y = b.begin();
  for (auto each : a) {
    while (y != b.end() && y->end <= each.first)
      ++y;
    for (auto z = y; z != b.end() && z->first < each.end; ++z) {
      add_behind(rest, {each.first, std::min(z->first, each.end)});
      each.first = std::max(each.first, std::min(z->end, each.end));
    }
    add_behind(rest, each);
  }
  return rest;
}

bool is_in_set(const offset_ranges& set, message_offset offset) {
  const auto range = std::ranges::upper_bound(set, offset, {}, &offset_range::end);
  return range != set.end() && range->first <= offset;
}

tally tally_of(const std::vector<offset_range>& ranges) {
  tally all;
  for (const auto& each : ranges)
    all += tally_of(each);
  return all;
}

} // namespace waybill
