// Sets of message offsets as an audit calculates with them: whole sets at a time, each in one pass
// over its ranges. The states that it checks are kept in others (offset_set.hpp). Pure.
#pragma once

#include "storage/model/tally.hpp"
#include "storage/model/types.hpp"

#include <vector>

namespace waybill {

/// A set: ascending, disjoint, none empty, not adjacent.
using offset_ranges = std::vector<offset_range>;

/// @pre `r` does not begin before the last range of the set; it may be empty
void add_behind(offset_ranges& to, const offset_range& r);
/// Of ranges in any order; they may overlap.
[[nodiscard]] offset_ranges to_set(std::vector<offset_range> ranges);
[[nodiscard]] offset_ranges common(const offset_ranges& a, const offset_ranges& b);
[[nodiscard]] offset_ranges without(const offset_ranges& a, const offset_ranges& b);
/// What lies in two of them counts twice.
[[nodiscard]] tally tally_of(const std::vector<offset_range>& ranges);

} // namespace waybill
