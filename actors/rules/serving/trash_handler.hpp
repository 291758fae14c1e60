// A leader's handler for its partition's trash: items are listed, restored and emptied, and they
// expire. Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/serving/group_desk.hpp"
#include "actors/rules/serving/length_limits.hpp"
#include "actors/rules/serving/trash_reader.hpp"
#include "actors/rules/serving/trash_requests.hpp"

#include <optional>
#include <set>
#include <vector>

namespace waybill {

class trash_handler {
public:
  trash_handler(const desk_context& context, group_desk& groups, length_limits& lengths,
                message_host& messages)
      : context_{context}, groups_{groups}, lengths_{lengths}, reader_{context, messages} {}

  /// @errors as `trash_request` says; `under_way`: another request is restoring the item
  void handle(const trash_request& request, const answer_to<trash_result>& answer);
  /// A step of each turn: releases the items whose time is over.
  void look();

private:
  friend struct planted_mistakes; // of the simulation
  using item = trash_list::item;

  [[nodiscard]] trash_result describe(const trash_request& request) const;
  [[nodiscard]] wall_time expiry_of(const trash_label& label) const;
  [[nodiscard]] bool is_for_all_groups(const item& of) const;
  [[nodiscard]] bool has_part_in_place(const item& of) const;
  [[nodiscard]] std::optional<failure> objection_to_restore(const item& of) const;
  [[nodiscard]] std::uint64_t remaining_of(std::uint64_t id) const;
  [[nodiscard]] bool has_gone_unrestored(std::uint64_t id) const;
  void restore(const trash_request& request, const item& of, const answer_to<trash_result>& answer);
  void append_again(const trash_request& request, const trash_page& page,
                    const answer_to<std::uint64_t>& answer);
  void move_positions_into_log();
  void read(const trash_request& request, const answer_to<trash_result>& answer);
  void release(const trash_request& request, const answer_to<trash_result>& answer);
  void cut_history(message_offset end, const answer_to<trash_result>& answer);
  [[nodiscard]] std::uint64_t missing_since_removal(const trash_label& label) const;
  void reopen(const answer_to<trash_result>& answer);
  [[nodiscard]] group_record release_record(trash_exit why, const std::string& user) const;

  const desk_context& context_;
  group_desk& groups_;
  length_limits& lengths_;
  trash_reader reader_;
  std::set<std::uint64_t> restoring_;
  bool is_releasing_ = false; ///< an entry of `look` is not committed yet
  // No item expires before `due_`, while the newest item and the setting are these.
  wall_time due_{};
  std::uint64_t last_id_ = 0;
  milliseconds keep_{};
  bool was_in_doubt_ = false;
  message_offset cutting_; ///< an entry for that cut is not committed yet
};

} // namespace waybill
