// Messages that each have a time of their own, at which a wait ends or the message expires. A plain
// value.
#pragma once

#include "storage/model/types.hpp"

#include <map>
#include <optional>
#include <set>
#include <utility>

namespace waybill {

/// At most one time for each offset.
class schedule {
public:
  /// Replaces a time that the offset had.
  void add(message_offset offset, std::chrono::milliseconds when) {
    remove(offset);
    times_.emplace(offset, when);
    order_.emplace(when, offset);
  }
  /// @returns whether the offset had a time
  bool remove(message_offset offset) {
    const auto found = times_.find(offset);
    if (found == times_.end())
      return false;
    take(found);
    return true;
  }
  /// @returns how many offsets had a time
  std::uint64_t remove(offset_range range) {
    const auto before = size();
    for (auto at = times_.lower_bound(range.first); at != times_.end() && at->first < range.end;)
      take(at++);
    return before - size();
  }
  [[nodiscard]] bool contains(message_offset offset) const { return times_.contains(offset); }
  [[nodiscard]] std::size_t size() const noexcept { return times_.size(); }
  [[nodiscard]] std::optional<std::chrono::milliseconds> next() const {
    return order_.empty() ? std::nullopt : std::optional{order_.begin()->first};
  }
  /// The earliest time and its message; none: the schedule is empty.
  [[nodiscard]] std::optional<std::pair<std::chrono::milliseconds, message_offset>> first() const {
    return order_.empty() ? std::nullopt : std::optional{*order_.begin()};
  }
  /// Takes out the message that is due first; none: no message is due.
  std::optional<message_offset> take_due(std::chrono::milliseconds now) {
    if (order_.empty() || order_.begin()->first > now)
      return std::nullopt;
    const auto offset = order_.begin()->second;
    remove(offset);
    return offset;
  }
  /// Ascending by offset.
  [[nodiscard]] const std::map<message_offset, std::chrono::milliseconds>& times() const noexcept {
    return times_;
  }

private:
  using time_map = std::map<message_offset, std::chrono::milliseconds>;
  void take(time_map::iterator at) {
    order_.erase({at->second, at->first});
    times_.erase(at);
  }
  time_map times_;
  std::set<std::pair<std::chrono::milliseconds, message_offset>> order_;
};

} // namespace waybill
