// Shared by producer and consumer sessions: looks up a topic's leaders, watches them, and looks
// again when one ends. Source: docs/internals/architecture.md.
#pragma once

#include "actors/context.hpp"

#include <functional>
#include <map>

namespace waybill {

/// Asks the partition supervisor for a topic. `then` gets the topic, or the failure.
template <class Self>
void look_up_topic(Self self, const context_ptr& node, const std::string& topic,
                   std::function<void(topic_ptr, const failure*)> then) {
  const auto partitions =
      find_role<partition_supervisor_actor>(self->system(), role::partition_supervisor);
  const failure starting{ec::partition_offline, "the node's partitions are starting; try again"};
  if (!partitions)
    return then(nullptr, &starting);
  // NOLINTBEGIN(clang-analyzer-cplusplus.NewDeleteLeaks): CAF owns the handlers
  self->request(partitions, node->bounds.storage.request_timeout, atom::resolve_v, topic)
      .then([then](const topic_ptr& found) { then(found, nullptr); },
            [then](const caf::error& error) {
              const auto why = to_failure(error);
              then(nullptr, &why);
            });
  // NOLINTEND(clang-analyzer-cplusplus.NewDeleteLeaks)
}

/// A session's monitors on its leaders. CAF keeps a monitor, and with it the session's memory, as
/// long as the leader lives. So they are taken off when the session ends.
class leader_watch {
public:
  leader_watch() = default;
  leader_watch(const leader_watch&) = delete;
  leader_watch& operator=(const leader_watch&) = delete;
  ~leader_watch() {
    for (const auto& [partition, leader] : leaders_)
      session_->demonitor(leader);
  }

  /// Replaces the partition's earlier leader.
  void add(caf::local_actor& session, std::uint32_t partition,
           const partition_leader_actor& leader) {
    session_ = &session;
    session.monitor(leader);
    leaders_[partition] = leader.address();
  }

private:
  caf::local_actor* session_ = nullptr;
  std::map<std::uint32_t, caf::actor_addr> leaders_;
};

/// Whether another node knows more of this partition, because this node is cut off from its
/// cluster.
[[nodiscard]] inline bool is_known_elsewhere(const topic_view::place& partition) {
  return !partition.leader && partition.why.code == ec::unreachable;
}

/// Why a session cannot begin on a topic: none of its partitions has a leader. One partition
/// without a leader does not keep a session from the rest.
[[nodiscard]] inline const failure* not_ready(const topic_view& topic) {
  const failure* why = nullptr;
  bool has_leader = false;
  for (const auto& each : topic.partitions) {
    if (is_known_elsewhere(each))
      return &each.why;
    if (each.leader)
      has_leader = true;
    else if (!why || !each.out_of_service)
      why = &each.why;
  }
  return has_leader ? nullptr : why;
}

/// Whether a leader's refusal concerns only its partition, at this moment. Other refusals concern
/// the whole session or topic.
[[nodiscard]] inline bool is_of_one_partition(const failure& why) {
  return why.remedy == failure_remedy::find_leader || why.code == ec::timed_out;
}

/// How long a session waits before it looks a lost leader up again.
inline constexpr milliseconds look_up_again{50};

} // namespace waybill
