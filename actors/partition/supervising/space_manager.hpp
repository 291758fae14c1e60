// Keeps a node's history and trash within their limits and its disk: carries out what `plan_space`
// decides. Leaders do the work, so it needs no coordinator but for deleted topics.
// Source: docs/internals/delivery.md.
#pragma once

#include "actors/limit_gauge.hpp"
#include "actors/partition/supervising/topic_table.hpp"
#include "actors/rules/delivery/space_planner.hpp"
#include "actors/rules/replication/deleted_topics.hpp"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace waybill {

class space_manager {
public:
  explicit space_manager(partition_supervisor_state& all);

  /// Lets deleted topics expire, and frees space.
  void look();

private:
  [[nodiscard]] disk_space measure_disk();
  [[nodiscard]] bool is_needed_for_publishes() const;
  [[nodiscard]] bool is_plan_due(const disk_space& disk, const std::vector<trash_usage>& trash);
  void keep_unreachable(std::vector<generation_usage>& journal, std::vector<trash_usage>& trash);
  void cut_history(partition_id partition, message_offset end);
  void note_reach(partition_id partition, milliseconds reach);
  void evict(const std::vector<trash_eviction>& evictions, const disk_space& disk,
             std::vector<departure>& leaving);
  void count_eviction(const std::string& subject, discard_cause cause);
  void ask(partition_id partition, const trash_request& request,
           const std::function<void(const trash_result&)>& then);
  void report(const std::vector<trash_usage>& items,
              const std::vector<deleted_topic>& topics) const;

  partition_supervisor_state& all_;
  standing_alarm history_short_;
  milliseconds history_short_until_{};
  std::set<std::pair<partition_id, std::uint64_t>> asked_; ///< items that the last plan evicted
  std::map<partition_id, milliseconds>
      failed_at_;          ///< the leaders that have lately not done as asked
  std::size_t asking_ = 0; ///< requests under way
  std::uint64_t evictions_ = 0, cuts_ = 0, history_bytes_ = 0;
  // As of the last look.
  milliseconds looked_at_{}, next_plan_at_{};
  std::uint64_t bytes_written_ = 0, generations_made_ = 0, incoming_ = 0;
};

} // namespace waybill
