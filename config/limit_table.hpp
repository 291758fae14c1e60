// The words in which the page of limits is written.
#pragma once

#include "config/limits.hpp"

#include <vector>

namespace waybill::limit_table {

inline constexpr std::uint64_t kib = 1u << 10;
inline constexpr std::uint64_t mib = 1u << 20;
inline constexpr std::uint64_t gib = 1u << 30;
inline constexpr milliseconds second{1'000};
inline constexpr milliseconds minute{60'000};
inline constexpr milliseconds hour{3'600'000};
inline constexpr milliseconds day{24 * 3'600'000};

template <class Number>
struct between {
  Number low, high;
};

/// A limit's key is made of the names in the code, so that either can be found from the other.
template <auto Group, auto Member>
auto& member_of(limits& all) {
  return all.*Group.*Member;
}

template <auto Group, auto Member>
limit_key count(std::string_view key, std::string_view unit, between<std::uint64_t> range,
                std::string_view bounds, std::string_view at_end, limit_alarm alarm) {
  return {key, unit, &member_of<Group, Member>, range.low, range.high, bounds, at_end, alarm};
}

template <auto Group, auto Member>
limit_key span(std::string_view key, milliseconds low, milliseconds high, std::string_view bounds,
               std::string_view at_end, limit_alarm alarm) {
  return {key, "milliseconds", &member_of<Group, Member>, low, high, bounds, at_end, alarm};
}

template <auto Group, auto Member>
limit_key factor(std::string_view key, between<double> range, std::string_view bounds,
                 std::string_view at_end, limit_alarm alarm) {
  return {key, "a factor", &member_of<Group, Member>, range.low, range.high, bounds, at_end, alarm};
}

using keys = std::vector<limit_key>;
using enum limit_alarm;

/// The limits that clients meet first, in each protocol.
void add_net(keys& to);
void add_http(keys& to);
void add_amqp(keys& to);
void add_kafka(keys& to);

} // namespace waybill::limit_table
