// The unread bytes of the partitions that a node leads, in topics that keep messages for replay and
// drop none unread. Leaders write, and the disk monitor reads.
#pragma once

#include "storage/model/types.hpp"

#include <map>
#include <mutex>

namespace waybill {

/// Any thread.
class backlog_board {
public:
  struct summary {
    std::uint64_t bytes = 0;
    std::string largest_topic{};
    std::uint64_t largest_bytes = 0;
  };

  /// Replaces what a leader has reported before.
  void update(std::uint64_t& reported, const std::string& topic, std::uint64_t bytes) {
    if (bytes == reported)
      return;
    const std::lock_guard lock{guard_};
    auto& sum = by_topic_[topic];
    sum = sum - reported + bytes;
    reported = bytes;
    if (sum == 0)
      by_topic_.erase(topic);
  }

  [[nodiscard]] summary read() const {
    const std::lock_guard lock{guard_};
    summary all;
    for (const auto& [topic, bytes] : by_topic_) {
      all.bytes += bytes;
      if (bytes > all.largest_bytes)
        all = {all.bytes, topic, bytes};
    }
    return all;
  }

private:
  mutable std::mutex guard_;
  std::map<std::string, std::uint64_t> by_topic_;
};

} // namespace waybill
