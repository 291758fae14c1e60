// How a line of the page of limits is made. For the sources of that page alone.
#pragma once

#include "config/limits.hpp"

#include <vector>

namespace waybill::limit_table {

using keys = std::vector<limit_key>;

/// A limit's key is made of the names in the code, so that either can be found from the other.
template <auto Group, auto Member>
auto& member_of(limits& all) {
  return all.*Group.*Member;
}

template <auto Group, auto Member>
limit_key count(std::string_view key, std::string_view unit, std::uint64_t low, std::uint64_t high,
                std::string_view bounds, std::string_view at_end, limit_alarm alarm) {
  return {key, unit, &member_of<Group, Member>, low, high, bounds, at_end, alarm};
}

template <auto Group, auto Member>
limit_key span(std::string_view key, milliseconds low, milliseconds high, std::string_view bounds,
               std::string_view at_end, limit_alarm alarm) {
  return {key, "milliseconds", &member_of<Group, Member>, low, high, bounds, at_end, alarm};
}

template <auto Group, auto Member>
limit_key factor(std::string_view key, double low, double high, std::string_view bounds,
                 std::string_view at_end, limit_alarm alarm) {
  return {key, "a factor", &member_of<Group, Member>, low, high, bounds, at_end, alarm};
}

void add_amqp(keys& to);

} // namespace waybill::limit_table
