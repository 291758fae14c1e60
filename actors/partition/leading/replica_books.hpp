// A partition's books and receipts over all of its replicas: audits, the proof of a receipt, and
// marks that must agree. Source: docs/internals/audit.md.
#pragma once

#include "actors/partition/leading/replica_lines.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace waybill {

class replica_books final : public partition_observer {
public:
  replica_books(const leader_scope& scope, leader& lead, const replica_lines& lines)
      : scope_{scope}, leader_{lead}, lines_{lines} {}

  /// What the leader's own auditor checks the log against.
  [[nodiscard]] caf::result<basis_ptr> basis() const;
  /// @param on a node; empty: the leader's @param number of an audit that was begun; 0: begin one
  caf::result<audit_answer> audit(const std::string& on, std::uint64_t number);
  caf::result<verify_result> verify(message_offset offset, const log_position& at);
  void marked(const replica_mark& theirs);

private:
  struct of_replica {
    std::vector<kept_promise<audit_answer>> audits; ///< a follower that is gone answers none
    log_index agreed; ///< where its books were last seen to be the leader's
    std::optional<standing_alarm> differing;
  };

  void applied(const entry& e, const applied_entry& changes, const own_entry& known) override;
  void replica_lost(const std::string& node) override;
  caf::result<audit_answer> audit_own(std::uint64_t number);
  [[nodiscard]] books_ptr compared(const std::string& on, audited_partition theirs);
  void tell_board(const std::string& on, const result<audit_answer>& found) const;
  void differs(const std::string& node, const std::string& how);

  const leader_scope& scope_;
  leader& leader_;
  const replica_lines& lines_;
  recent_marks marks_;                         ///< of the leader's own books
  std::map<std::string, of_replica> replicas_; ///< by node
};

} // namespace waybill
