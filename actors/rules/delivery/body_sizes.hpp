// The sizes of messages' bodies, for limits in bytes: four bytes for each message, and the sum of a
// range in logarithmic time. A plain value.
#pragma once

#include "storage/model/types.hpp"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>
#include <vector>

namespace waybill {

class body_sizes {
public:
  /// The next message whose size is needed. Earlier ones were added or skipped.
  [[nodiscard]] message_offset end() const noexcept { return end_; }
  /// How many sizes are held.
  [[nodiscard]] std::uint64_t count() const noexcept { return count_; }

  void skip_to(message_offset next) { end_ = std::max(end_, next); }
  /// The size of the message at `end`.
  void add(std::uint32_t bytes) {
    if (!has_room_for(bytes))
      pages_.emplace_hint(pages_.end(), end_, page{total_, {}});
    auto& sums = pages_.rbegin()->second.sums;
    sums.push_back((sums.empty() ? 0 : sums.back()) + bytes);
    total_ += bytes;
    ++count_;
    end_ = after(end_);
  }
  /// Frees the pages whose offsets satisfy `is_over`.
  template <class Predicate>
  void forget(Predicate is_over) {
    std::erase_if(pages_, [&](const auto& each) {
      const auto size = each.second.sums.size();
      if (!is_over(offset_range{each.first, message_offset{each.first.value + size}}))
        return false;
      count_ -= size;
      return true;
    });
  }

  /// Skipped messages count nothing. Forgotten ones may count, if the range has some of them.
  [[nodiscard]] std::uint64_t bytes(offset_range of) const {
    return before(of.end) - before(of.first);
  }

private:
  static constexpr std::size_t page_messages = 1'024;
  struct page {
    std::uint64_t before = 0;        ///< all bytes that were added earlier
    std::vector<std::uint32_t> sums; ///< up to and including each message
  };

  [[nodiscard]] bool has_room_for(std::uint32_t bytes) const {
    if (pages_.empty())
      return false;
    const auto& [first, last] = *pages_.rbegin();
    return first.value + last.sums.size() == end_.value && last.sums.size() < page_messages &&
           bytes <= UINT32_MAX - last.sums.back();
  }
  [[nodiscard]] std::uint64_t before(message_offset offset) const {
    const auto next = pages_.lower_bound(offset);
    if (pages_.empty())
      return total_;
    if (next == pages_.begin() || (next != pages_.end() && next->first == offset))
      return next->second.before; // pages before it may be forgotten
    const auto& [first, found] = *std::prev(next);
    return found.before +
           found.sums[std::min<std::uint64_t>(offset.value - first.value, found.sums.size()) - 1];
  }

  std::map<message_offset, page> pages_; ///< by first offset; none is empty
  message_offset end_;
  std::uint64_t total_ = 0, count_ = 0;
};

} // namespace waybill
