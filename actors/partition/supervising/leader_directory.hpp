// Who leads which partition of the cluster. Each node tells the others what it leads.
#pragma once

#include "actors/partition/led_partitions.hpp"
#include "actors/partition/supervising/supervisor_scope.hpp"

#include <map>
#include <string>
#include <vector>

namespace waybill {

class leader_directory {
public:
  explicit leader_directory(partition_supervisor_state& all) : all_{all} {}

  /// Another node tells what it leads, or leads no longer.
  void hear(const std::string& from, const std::vector<led_partition>& partitions);
  /// A node answers again, or does not any more.
  void hear(const peer_news& news);
  /// The partition's topic may be unknown here yet.
  void set(partition_id id, const partition_led& by);
  /// @param why for clients that ask for the partition
  void lose(partition_id id, const failure& why);
  /// For a partition whose topic ends.
  void erase(partition_id id) { leading_.erase(id); }
  /// Tells the other nodes of a leader of this node.
  void announce(const led_partition& partition) const;

  /// Null: no leader is known.
  [[nodiscard]] const partition_led* find(partition_id id) const;
  [[nodiscard]] std::uint64_t count_of(const std::string& node) const {
    return leading_.count_of(node);
  }

private:
  void lose_node(const std::string& node);

  partition_supervisor_state& all_;
  led_partitions leading_;
  /// What each lost node led. Its new connection may have told of its leaders before the old one
  /// was found lost, so these count again when the node is up.
  std::map<std::string, led_partitions::map> of_lost_nodes_;
};

} // namespace waybill
