// Offsets, sorted by the priority of their messages. A plain value.
#pragma once

#include "actors/rules/delivery/offset_set.hpp"

#include <optional>
#include <vector>

namespace waybill {

class priority_levels {
public:
  /// Without levels. Everything but `at` may be called, and costs nothing.
  priority_levels() = default;
  explicit priority_levels(std::uint32_t highest) : levels_(highest + 1) {}

  [[nodiscard]] offset_set& at(std::uint32_t priority) { return levels_.at(priority); }
  /// @returns how many offsets were there before
  std::uint64_t remove(offset_range range) {
    std::uint64_t removed = 0;
    for (auto each = levels_.rbegin();
         each != levels_.rend() && removed < range.end.value - range.first.value; ++each)
      removed += each->empty() ? 0 : each->remove(range);
    return removed;
  }

  [[nodiscard]] const std::vector<offset_set>& levels() const noexcept { return levels_; }
  [[nodiscard]] bool empty() const { return !most_urgent(); }
  [[nodiscard]] bool contains(message_offset offset) const {
    return priority_of(offset).has_value();
  }
  [[nodiscard]] std::uint64_t count() const {
    std::uint64_t sum = 0;
    for (const auto& each : levels_)
      sum += each.count();
    return sum;
  }
  /// The lowest offset of the highest priority.
  [[nodiscard]] std::optional<message_offset> most_urgent() const {
    for (auto each = levels_.rbegin(); each != levels_.rend(); ++each)
      if (!each->empty())
        return each->first();
    return std::nullopt;
  }
  /// None: the offset is not here.
  [[nodiscard]] std::optional<std::size_t> priority_of(message_offset offset) const {
    for (std::size_t priority = 0; priority < levels_.size(); ++priority)
      if (levels_[priority].contains(offset))
        return priority;
    return std::nullopt;
  }
  /// The lowest offset of any priority.
  [[nodiscard]] std::optional<message_offset> oldest() const {
    std::optional<message_offset> found;
    for (const auto& each : levels_)
      if (!each.empty() && (!found || each.first() < *found))
        found = each.first();
    return found;
  }

private:
  std::vector<offset_set> levels_;
};

} // namespace waybill
