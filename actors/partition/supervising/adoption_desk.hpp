// A supervisor's desk for copies that nobody serves, since the coordinator has no record of them.
// All nodes are asked for theirs, and records are written so that the safest copies lead.
// Source: docs/internals/replication.md ("When the coordinator has lost its records").
#pragma once

#include "actors/partition/supervising/supervisor_scope.hpp"

#include <memory>

namespace waybill {

class adoption_desk {
public:
  explicit adoption_desk(partition_supervisor_state& all) : all_{all} {}

  /// This node's copies that nobody serves.
  [[nodiscard]] stray_copies strays() const;
  /// Answers when the coordinator has the records, or with the plan if the wish is only to tell.
  void adopt(const adopt_wish& wish, answer_to<adoption_ptr> answer);

private:
  struct adopting;
  using adopting_ptr = std::shared_ptr<adopting>;

  [[nodiscard]] bool is_stray(partition_id id) const;
  void read_records(const adopting_ptr& run);
  void plan(const adopting_ptr& run);
  void write_partitions(const adopting_ptr& run, std::size_t which);
  void write_topic(const adopting_ptr& run, std::size_t which);
  [[nodiscard]] topic_record record_to_adopt(const adopting& run, const adopted_topic& topic) const;
  static void adopted(const adopting_ptr& run);

  partition_supervisor_state& all_;
};

} // namespace waybill
