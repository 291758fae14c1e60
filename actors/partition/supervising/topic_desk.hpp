// A supervisor's desk for topics: people create, change and delete them through the coordinator's
// records. The node's start waits here as well.
#pragma once

#include "actors/partition/supervising/topic_table.hpp"

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace waybill {

class topic_desk {
public:
  explicit topic_desk(partition_supervisor_state& all) : all_{all} {}

  // ---- Calls
  /// Answers when the topics are known; on a single node, when each partition has begun.
  void await_start(answer_to<void> answer);
  /// Answers when each partition has a leader.
  void create(const std::string& name, topic_wish wish, answer_to<void> answer);
  /// Answers when the record says so. Replicas come and go after that.
  void set(const std::string& name, const topic_update& change, answer_to<void> answer);
  /// Answers when each new partition is born.
  void grow(const topic_growth& request, const answer_to<void>& answer);
  /// Answers when this node's copies and the record are gone.
  void remove(const std::string& name, answer_to<void> answer);
  /// @errors `unknown_topic`, also if the name is another topic's
  void remove_exactly(const std::string& name, exact_topic which, answer_to<void> answer);

  /// Whether a topic of that name and size may be added.
  [[nodiscard]] std::optional<failure> check_room(const std::string& name,
                                                  std::uint32_t partitions) const;
  /// Changes the topic's record as the coordinator has it now, and again if another node was
  /// faster.
  void change_record(const std::string& name, topic_id id,
                     std::function<void(topic_record&)> change, answer_to<void> then);

  // ---- Events
  void partition_begun(known_topic_state& t);
  void answer_openers();
  /// Gives the topics that the nodes have created for themselves more replicas as the cluster
  /// grows.
  void replicate_nodes_topics();
  void renamed(const std::string& former);
  void forgotten(topic_id id, const std::string& name);

private:
  [[nodiscard]] bool has_begun(known_topic_state& t);
  [[nodiscard]] bool have_all_begun();
  [[nodiscard]] std::optional<failure> check_create(const std::string& name,
                                                    const topic_wish& wish) const;
  [[nodiscard]] std::optional<failure> check_replicas(const topic_wish& wish) const;
  [[nodiscard]] std::optional<failure> check_change(const known_topic_state& t,
                                                    const topic_update& change) const;
  /// After a failure the record is unchanged.
  [[nodiscard]] result<void> change_settings(const std::string& name, topic_record& record,
                                             const topic_update& change) const;
  [[nodiscard]] bool is_whole_cluster() const;
  [[nodiscard]] std::uint32_t replicas_to_place(std::uint32_t wanted) const;
  [[nodiscard]] std::uint32_t replicas_of_nodes_topics() const;
  [[nodiscard]] std::vector<std::string> awaited_nodes() const;
  [[nodiscard]] std::optional<failure> check_partitions(std::uint32_t partitions,
                                                        const topic_record& before) const;
  [[nodiscard]] std::optional<failure> check_growth(const known_topic_state& t,
                                                    const topic_growth& request) const;
  [[nodiscard]] static std::uint32_t replicas_of(const known_topic_state& t);
  void await_children(const topic_growth& request, const answer_to<void>& answer,
                      const result<void>& written);
  /// Those from `from` on. A record that is there already stays.
  void write_partitions(const topic_record& record, std::uint32_t from, answer_to<void> then);
  void write_topic(const std::string& name, const topic_record& record);
  void answer_creator(const std::string& name, const result<void>& outcome);

  partition_supervisor_state& all_;
  std::vector<answer_to<void>> openers_;
  std::string openers_await_; ///< the topic that had not begun when last looked at
  /// So many first partitions of each topic have begun.
  std::map<topic_id, std::uint32_t> begun_;
  std::map<std::string, answer_to<void>> creators_;              ///< by the topic's name
  std::map<std::string, std::vector<answer_to<void>>> removers_; ///< likewise
  std::set<std::string> replicating_; ///< topics whose replicas this node is raising
};

} // namespace waybill
