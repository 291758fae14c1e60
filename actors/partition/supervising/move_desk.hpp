// A supervisor's desk for replicas: people move them, change their number, and make a leader by
// force. Source: docs/internals/replication.md ("Moving").
#pragma once

#include "actors/partition/supervising/topic_table.hpp"

#include <optional>
#include <string>
#include <vector>

namespace waybill {

class move_desk {
public:
  explicit move_desk(partition_supervisor_state& all) : all_{all} {}

  /// Answers when the record says so. @errors `unknown_topic`, `unknown_partition`, `not_found` (a
  /// node), `bad_argument`
  void move(const move_wish& wish, const answer_to<void>& answer);
  /// Moves each partition so that it has as many replicas as the topic asks for, or as there are
  /// nodes. @pre the topic is known
  void place_replicas(const std::string& topic, const answer_to<void>& answer);
  /// Makes the replica on node `on` the leader, whatever it lacks.
  void force(const std::string& topic, std::uint32_t number, const std::string& on,
             const answer_to<forced_leader>& answer);
  void force_here(partition_id id, const answer_to<forced_leader>& answer);

private:
  [[nodiscard]] result<partition_id> find(const std::string& topic, std::uint32_t number) const;
  [[nodiscard]] std::optional<failure> check(const move_wish& wish, const topic_record& topic,
                                             const partition_record& before) const;
  void write(partition_id id, const move_wish& wish, const versioned_record& found,
             const answer_to<void>& answer);
  void tell_nodes(partition_id id, const partition_record& before,
                  const std::vector<std::string>& now);

  partition_supervisor_state& all_;
};

} // namespace waybill
