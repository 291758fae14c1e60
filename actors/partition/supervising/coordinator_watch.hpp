// Follows the coordinator's records of topics and nodes, and its sessions.
#pragma once

#include "actors/partition/supervising/supervisor_scope.hpp"

#include <set>
#include <string>

namespace waybill {

class coordinator_watch {
public:
  explicit coordinator_watch(partition_supervisor_state& all) : all_{all} {}

  /// Begins to follow the coordinator that has the role now, or tries again soon.
  void follow();
  /// @returns whether the actor that has ended was the coordinator
  bool lose(const caf::actor_addr& who);
  void changed(const std::string& prefix, versioned_list records);
  void session(coordinator_session now);

private:
  partition_supervisor_state& all_;
  caf::actor_addr followed_;      ///< a coordinator that is started again knows no followers
  std::set<std::string> told_of_; ///< prefixes whose first, whole list has come
};

} // namespace waybill
