// The figures desk's part that asks all nodes, in rounds, and only while somebody waits for a
// picture. A node that has let a round pass is asked on, but not waited for until it has answered.
#pragma once

#include "actors/figures/desk/desk_scope.hpp"
#include "actors/figures/summary_table.hpp"

#include <set>

namespace waybill {

class figures_gatherer {
public:
  explicit figures_gatherer(desk_scope& scope) : scope_{scope} {}

  /// @errors `timed_out`: this node's partition supervisor has never answered
  void tell_picture(milliseconds age_max, answer_to<picture_ptr> answer);
  /// Asks the nodes of the last picture.
  void tell_parts(const group_wish_ptr& wish, answer_to<group_parts> answer);

private:
  /// A round ends when its last copy goes, or its time is over.
  using round = std::shared_ptr<const void>;
  struct waiter {
    milliseconds since; ///< a round that began earlier is too old
    answer_to<picture_ptr> answer;
  };
  void begin_round();
  void ask_nodes(const round& open);
  void ask_node(const node_view& node, const round& open);
  void read_records(const round& open);
  void read_running(const round& open);
  [[nodiscard]] result<running_nodes> running_now() const;
  void end_round();
  [[nodiscard]] figures_source_actor source_of(const node_view& node) const;

  desk_scope& scope_;
  summary_table table_;
  std::optional<topic_list> topics_;
  node_list nodes_;
  picture_ptr picture_;
  milliseconds pictured_{};     ///< when its round began
  moment begun_;                ///< the newest round
  std::vector<waiter> waiting_; ///< not empty: a round is open
  std::set<std::string> asked_; ///< nodes whose answer is awaited
  std::set<std::string> late_;
  std::weak_ptr<const void> reading_; ///< lives while the coordinator is asked
  std::size_t next_record_ = 0;       ///< among the partitions without a leader
  result<running_nodes> running_ = running_nodes{};
  std::optional<milliseconds> running_asked_; ///< when `running_` was asked for
  bool awaits_running_ = false;
};

} // namespace waybill
