// Whether a topic may get more partitions. Pure. Source: docs/internals/growth.md.
#pragma once

#include "storage/model/error.hpp"
#include "storage/model/growth.hpp"

namespace waybill {

struct growth_question {
  std::string topic;
  count_history counts;
  std::uint32_t wanted = 0;
  std::string ordered_group{};         ///< one whose order has to be kept; empty: there is none
  bool has_compacted_messages = false; ///< it is compacted, and not empty
};

/// A refusal of the count names the next valid one.
/// @errors `bad_argument`: it is lower; `rejected`: it would break order or compaction, or the
/// topic is an internal one; `limit_reached`
[[nodiscard]] inline result<void> check_count(const growth_question& asked) {
  const auto now = asked.counts.back();
  const auto topic = "topic \"" + asked.topic + "\"";
  const auto step = asked.ordered_group.empty() ? 1 : now;
  const auto advice =
      ": the next valid count is " +
      std::to_string((std::uint64_t{std::max(asked.wanted, now)} / step + 1) * step);
  if (asked.wanted == now)
    return {};
  if (asked.topic.starts_with("waybill."))
    return failure{ec::rejected, topic + " is an internal one, and cannot grow"};
  if (asked.wanted < now)
    return failure{ec::bad_argument, topic + " has " + std::to_string(now) +
                                         " partitions, and cannot have fewer" + advice};
  if (asked.has_compacted_messages)
    return failure{ec::rejected,
                   topic + " is compacted and has messages, so keys that move would keep their old "
                           "values: use `waybill topic create --like` and `waybill copy`"};
  if (asked.wanted % step != 0)
    return failure{ec::rejected, "group \"" + asked.ordered_group + "\" is ordered, so " + topic +
                                     " needs a multiple of its " + std::to_string(now) +
                                     " partitions" + advice + " (--break-order allows any)"};
  if (asked.counts.size() > growths_max)
    return not_applied({ec::limit_reached, topic + " has grown " + std::to_string(growths_max) +
                                               " times, which is the limit: use `waybill topic "
                                               "create --like` and `waybill copy`"});
  return {};
}

} // namespace waybill
