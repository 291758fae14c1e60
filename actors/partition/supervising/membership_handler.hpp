// Changes a node's stored state: active, draining or removed. Source: docs/cluster.md.
#pragma once

#include "actors/partition/supervising/supervisor_scope.hpp"

#include <string>

namespace waybill {

class membership_handler {
public:
  explicit membership_handler(partition_supervisor_state& all) : all_{all} {}

  /// Answers when the state is recorded. It moves no replica.
  /// @errors `bad_argument`, `bad_name`; `not_allowed`: a node that is to be removed has replicas
  void set(const std::string& node, const std::string& state, const answer_to<void>& answer);

private:
  void check_known(const std::string& node, const answer_to<void>& answer);
  void check_placed(const std::string& node, const answer_to<void>& answer);
  void check_unserved(const std::string& node, const answer_to<void>& answer);
  void write(const std::string& node, membership state, const answer_to<void>& answer);

  partition_supervisor_state& all_;
};

} // namespace waybill
