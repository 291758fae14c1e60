// A leader's desk for people who only look: no group is made, no lease is taken, and nothing is
// written. Source: docs/cli.md.
#pragma once

#include "actors/partition/leading/partition_gauges.hpp"
#include "actors/rules/serving/served_partition.hpp"

#include <string>

namespace waybill {

/// As `partition_figures::view`.
[[nodiscard]] partition_view view_without_store(const leader_scope& scope, leader& lead,
                                                std::span<const std::string> groups);

class lookup_desk {
public:
  lookup_desk(const leader_scope& scope, served_partition& served, partition_gauges& gauges)
      : scope_{scope}, served_{served}, leader_{served.lead()}, gauges_{gauges} {}

  [[nodiscard]] partition_view describe() const;
  /// Why the group does not settle its messages.
  [[nodiscard]] caf::result<finding> explain(const std::string& group) const;
  /// A page of dead letters, with those that were just made.
  [[nodiscard]] caf::result<letter_list> letters(const std::string& group, message_offset from,
                                                 std::uint32_t most) const;
  [[nodiscard]] caf::result<browsed_ptr> browse(const browse_wish& wish) const;
  /// For a backup. The leader adds only its commit position; the backup service reads the store.
  [[nodiscard]] caf::result<log_slice> read_log(const log_position& after) const;
  [[nodiscard]] caf::result<state_slice> read_state(const state_request& request) const;
  [[nodiscard]] caf::result<story_ptr> trace(message_offset offset) const;
  /// The newest messages with this key. @param before only entries before it; 0: all
  [[nodiscard]] caf::result<found_messages> trace(const std::string& key, log_index before,
                                                  std::uint32_t most) const;

private:
  template <class T>
  [[nodiscard]] answer_to<T> minding_damage(answer_to<T> answer) const;
  template <class T, class... Question>
  [[nodiscard]] caf::result<T> ask_auditor(Question... question) const;
  template <class T, class... Question>
  [[nodiscard]] caf::result<T> ask_backup_service(Question... question) const;
  [[nodiscard]] result<browsed_ptr> with_groups(browsed_messages found,
                                                const browse_wish& wish) const;

  const leader_scope& scope_;
  served_partition& served_;
  leader& leader_;
  partition_gauges& gauges_;
};

} // namespace waybill
