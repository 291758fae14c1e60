// Audits that nobody asks for: of each partition that this node leads, one replica after the other.
// `audit_rota` says which is next, and the auditor tells of a difference. Source:
// docs/internals/audit.md.
#pragma once

#include "actors/partition/supervising/supervisor_scope.hpp"
#include "actors/rules/books/audit_rota.hpp"

#include <map>
#include <optional>
#include <string>

namespace waybill {

class audit_round {
public:
  explicit audit_round(partition_supervisor_state& all);

  /// This node leads the partition from now on, or no longer.
  void begin(partition_id id);
  void end(partition_id id);
  /// The supervisor's timer for audits.
  void look();

private:
  [[nodiscard]] partition_leader_actor leader_of(partition_id id) const;
  void audit(partition_id id, const std::string& on, std::uint64_t number);
  void audited(partition_id id, const std::string& on, const result<void>& outcome);
  void arm();

  partition_supervisor_state& all_;
  audit_rota rota_;
  std::optional<milliseconds> armed_; ///< the next look
  /// Replicas that could not be audited, by partition and node.
  std::map<partition_id, std::map<std::string, standing_alarm>> unaudited_;
};

} // namespace waybill
