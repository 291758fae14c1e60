// Which log a group's offsets refer to. Source: docs/internals/kafka-groups.md.
#pragma once

#include "storage/kafka/group_state.hpp"
#include "storage/model/types.hpp"

#include <cstdint>
#include <map>
#include <string>

namespace waybill::kafka {

/// Numbers that change when offsets may have been given to other records, because another topic has
/// the name, or a leader was forced. 0: unknown.
struct log_identity {
  std::uint64_t base = 0;                  ///< the topic's id
  std::map<std::uint32_t, epoch> forced{}; ///< by partition

  [[nodiscard]] std::uint64_t of_partition(std::uint32_t number) const {
    const auto found = forced.find(number);
    return found == forced.end() ? base : base + found->second.value;
  }
  [[nodiscard]] std::uint64_t of_topic() const {
    auto sum = base;
    for (const auto& [number, each] : forced)
      sum += each.value;
    return sum;
  }
  friend bool operator==(const log_identity&, const log_identity&) = default;
};
using log_identities = std::map<std::string, log_identity>; ///< by topic

/// The log that the group's members have read. If that is not the `current` one, only its sum is
/// known, which no changed partition accepts.
[[nodiscard]] inline log_identity log_read_by(const group_state& group, const std::string& topic,
                                              const log_identities& current) {
  const auto noted = group.logs.find(topic);
  if (group.members.empty() || noted == group.logs.end())
    return {};
  const auto found = current.find(topic);
  return found != current.end() && found->second.of_topic() == noted->second
             ? found->second
             : log_identity{noted->second};
}

} // namespace waybill::kafka
