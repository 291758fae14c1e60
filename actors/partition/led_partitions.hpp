// The leaders of the cluster's partitions, with a count for each node. A new topic needs the
// counts, and a walk over all partitions would make each topic slower than the one before.
#pragma once

#include "actors/messages.hpp"

#include <cstdint>
#include <map>
#include <string>

namespace waybill {

/// Who leads a partition, here or on another node.
struct partition_led {
  std::string node;
  epoch leading;
  partition_leader_actor leader;
};

class led_partitions {
public:
  using map = std::map<partition_id, partition_led>;

  void insert_or_assign(partition_id id, const partition_led& now) {
    erase(id);
    leading_.emplace(id, now);
    ++of_node_[now.node];
  }
  void erase(partition_id id) {
    const auto gone = leading_.extract(id);
    if (!gone)
      return;
    const auto count = of_node_.find(gone.mapped().node);
    if (--count->second == 0)
      of_node_.erase(count);
  }

  [[nodiscard]] map::const_iterator begin() const { return leading_.begin(); }
  [[nodiscard]] map::const_iterator end() const { return leading_.end(); }
  [[nodiscard]] map::const_iterator find(partition_id id) const { return leading_.find(id); }
  [[nodiscard]] bool contains(partition_id id) const { return leading_.contains(id); }
  [[nodiscard]] std::uint64_t count_of(const std::string& node) const {
    const auto count = of_node_.find(node);
    return count == of_node_.end() ? 0 : count->second;
  }

private:
  map leading_;
  std::map<std::string, std::uint64_t> of_node_;
};

} // namespace waybill
