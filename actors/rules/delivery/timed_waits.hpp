// The longest wait among messages that were published with a not-before time. Kept up to date as
// messages come and go. Pure.
#pragma once

#include "storage/model/records.hpp"
#include "storage/model/types.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace waybill {

class timed_waits {
public:
  /// @param age of the message when its time comes
  void add(message_offset offset, milliseconds age) {
    heap_.emplace_back(age, offset);
    std::ranges::push_heap(heap_);
  }
  /// Zero: no message waits.
  /// @param waiting the messages that still wait; a message missing there never waits again
  [[nodiscard]] milliseconds longest(const timed_messages& waiting) {
    tidy(waiting);
    while (!heap_.empty() && !waiting.contains(heap_.front().second)) {
      std::ranges::pop_heap(heap_);
      heap_.pop_back();
    }
    return heap_.empty() ? milliseconds{} : std::max(milliseconds{}, heap_.front().first);
  }
  /// Drops messages that no longer wait, so that they stay few beside the waiting ones.
  void tidy(const timed_messages& waiting) {
    if (heap_.size() <= 2 * waiting.size() + spare)
      return;
    std::erase_if(heap_, [&](const auto& each) { return !waiting.contains(each.second); });
    std::ranges::make_heap(heap_);
  }
  [[nodiscard]] std::size_t size() const noexcept { return heap_.size(); }

private:
  static constexpr std::size_t spare = 100;
  std::vector<std::pair<milliseconds, message_offset>> heap_;
};

} // namespace waybill
