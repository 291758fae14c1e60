// The messages of one partition that a consumer has got and not settled, for counting its credit.
#pragma once

#include "actors/rules/delivery/credit_shares.hpp"
#include "actors/rules/delivery/offset_set.hpp"

#include <map>
#include <vector>

namespace waybill {

class held_messages {
public:
  /// @param messages each with an `offset` and its `bytes`
  /// @return the credit that they take; a message that is held already takes none
  template <class Messages>
  credit_share add(const Messages& messages) {
    credit_share taken;
    for (const auto& each : messages)
      if (bytes_.emplace(each.offset, each.bytes).second) {
        ++taken.messages;
        taken.bytes += each.bytes;
      }
    return taken;
  }

  /// @return the credit that comes free; offsets that are not held free none
  credit_share release(const std::vector<offset_range>& ranges) {
    credit_share freed;
    for (const auto& range : ranges) {
      auto each = bytes_.lower_bound(range.first);
      while (each != bytes_.end() && each->first < range.end) {
        ++freed.messages;
        freed.bytes += each->second;
        each = bytes_.erase(each);
      }
    }
    return freed;
  }

  [[nodiscard]] bool empty() const { return bytes_.empty(); }
  void clear() { bytes_.clear(); }

private:
  std::map<message_offset, std::uint32_t> bytes_;
};

} // namespace waybill
