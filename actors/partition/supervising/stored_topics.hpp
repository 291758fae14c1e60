// The topics of the replicas in a node's store. A replica is deleted only on evidence; that of a
// topic which the cluster does not know is kept for `waybill cluster adopt`. Source:
// docs/internals/replication.md ("When the coordinator has lost its records").
#pragma once

#include "actors/partition/supervising/topic_table.hpp"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace waybill {

class stored_topics {
public:
  explicit stored_topics(partition_supervisor_state& all) : all_{all} {}

  /// Writes the topic into the store, if this node has a copy of it.
  /// @param replicas the nodes of one of its partitions; may be empty
  void remember(const known_topic_state& t, const std::vector<std::string>& replicas);
  void forget(topic_id id);
  /// The topic under whichever name it has, also in the trash.
  /// @errors `unknown_topic`: it is proven to be deleted; `partition_offline`: nobody can tell
  void resolve(topic_id id, answer_to<topic_ptr> answer);
  /// If the topic's record is gone: ends its replicas if it was deleted, and otherwise keeps them.
  void check_gone(topic_id id);

  /// Raises an alarm for each unknown topic of which the store has copies. The copies end only if
  /// the topic is known to be deleted.
  void tell_strangers();
  /// The coordinator knows this topic.
  void is_known(const known_topic_state& t);
  [[nodiscard]] bool has_strangers() const { return !strangers_.empty(); }

private:
  struct memory {
    std::string text{};            ///< as the store has it
    std::uint32_t replicas = 0;    ///< of a partition; 0: no copy is here
    std::set<std::string> nodes{}; ///< that have them
  };

  void tell_stranger(topic_id id, const std::string& known_as);
  [[nodiscard]] bool was_deleted(topic_id id) const;
  void set_aside(known_topic_state& t);

  partition_supervisor_state& all_;
  std::map<topic_id, memory> memories_;
  std::set<topic_id> checking_;  ///< their evidence is being read
  std::set<topic_id> strangers_; ///< an alarm stands for each
};

} // namespace waybill
