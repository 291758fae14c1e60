// The partition counts of the topics that have grown since the node started, for protocols that
// remember a topic's count. Any thread.
#pragma once

#include "storage/model/types.hpp"

#include <atomic>
#include <mutex>

namespace waybill {

class grown_topics {
public:
  void set(topic_id topic, std::uint32_t count) {
    const std::lock_guard lock{guard_};
    counts_[topic] = count;
    has_any_ = true;
  }
  void forget(topic_id topic) {
    const std::lock_guard lock{guard_};
    counts_.erase(topic);
  }
  /// 0: it has not grown.
  [[nodiscard]] std::uint32_t count_of(topic_id topic) const {
    if (!has_any_)
      return 0;
    const std::lock_guard lock{guard_};
    const auto found = counts_.find(topic);
    return found == counts_.end() ? 0 : found->second;
  }

private:
  mutable std::mutex guard_;
  std::map<topic_id, std::uint32_t> counts_;
  std::atomic<bool> has_any_ = false;
};

} // namespace waybill
