// Sets of message offsets for audits: each operation takes whole sets, in one pass over their
// ranges. The audited states use another type (offset_set.hpp). Pure.
#pragma once

#include "storage/model/tally.hpp"
#include "storage/model/types.hpp"

#include <vector>

namespace waybill {

/// A set: ascending, disjoint, none empty, not adjacent.
using offset_ranges = std::vector<offset_range>;

/// @pre `r` does not begin before the last range of the set; it may be empty
void add_behind(offset_ranges& to, const offset_range& r);
/// Makes a set of ranges that may overlap and come in any order.
[[nodiscard]] offset_ranges to_set(std::vector<offset_range> ranges);
[[nodiscard]] offset_ranges common(const offset_ranges& a, const offset_ranges& b);
[[nodiscard]] offset_ranges without(const offset_ranges& a, const offset_ranges& b);
[[nodiscard]] bool is_in_set(const offset_ranges& set, message_offset offset);
/// An offset that lies in two ranges counts twice.
[[nodiscard]] tally tally_of(const std::vector<offset_range>& ranges);

} // namespace waybill
