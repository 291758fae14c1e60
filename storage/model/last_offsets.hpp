// The last offset of each key, for compaction. It cannot be iterated, so its order affects nothing.
#pragma once

#include "storage/model/types.hpp"

#include <unordered_map>

namespace waybill {

/// Whole keys are compared, so no choice of keys makes one supersede another.
class last_offsets {
public:
  void put(std::string_view key, message_offset offset) {
    constexpr std::uint64_t row_bytes = 88; // a node, its bucket, and the allocator's share
    if (const auto found = offsets_.find(key); found != offsets_.end()) {
      found->second = offset;
    } else {
      offsets_.emplace(key, offset);
      bytes_ += row_bytes + key.size();
    }
  }
  /// 0 for an unknown key, since no message is before that.
  [[nodiscard]] message_offset of(std::string_view key) const {
    const auto found = offsets_.find(key);
    return found == offsets_.end() ? message_offset{} : found->second;
  }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

private:
  struct key_hash : std::hash<std::string_view> {
    using is_transparent = void;
  };
  std::unordered_map<std::string, message_offset, key_hash, std::equal_to<>> offsets_;
  std::uint64_t bytes_ = 0;
};

} // namespace waybill
