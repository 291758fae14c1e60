// The parts of a partition supervisor. Each owns its fields, and reaches the others through this.
// The table of messages stands in actors/partition/partition_supervisor.cpp.
#pragma once

#include "actors/partition/supervising/adoption_desk.hpp"
#include "actors/partition/supervising/audit_round.hpp"
#include "actors/partition/supervising/leader_directory.hpp"
#include "actors/partition/supervising/membership_handler.hpp"
#include "actors/partition/supervising/move_desk.hpp"
#include "actors/partition/supervising/peer_table.hpp"
#include "actors/partition/supervising/space_manager.hpp"
#include "actors/partition/supervising/stored_topics.hpp"
#include "actors/partition/supervising/topic_desk.hpp"
#include "actors/partition/supervising/topic_renames.hpp"
#include "actors/partition/supervising/topic_table.hpp"
#include "actors/partition/supervising/topic_trash.hpp"

#include <string>

namespace waybill {

struct partition_supervisor_state {
  static inline const char* name = "partition-supervisor";

  partition_supervisor_state(supervisor_pointer self, context_ptr node)
      : scope{self, std::move(node)} {}

  /// Each copy whose leader is on that node looks whether it must claim.
  /// @param node empty: on any node
  void look_for_leaders(const std::string& node);

  supervisor_scope scope;
  peer_table peers{scope};
  leader_directory leaders{*this};
  topic_table topics{*this};
  stored_topics stored{*this};
  topic_desk desk{*this};
  topic_renames renames{*this};
  topic_trash trash{*this};
  space_manager space{*this};
  move_desk moves{*this};
  membership_handler members{*this};
  adoption_desk adoptions{*this};
  audit_round audits{*this};
};

} // namespace waybill
