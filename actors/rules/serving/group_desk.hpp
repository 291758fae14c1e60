// A leader's desk for groups: they are made, changed, removed, sent to another place, and purged.
// Each call is answered once its entry is committed. Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/serving/desk_context.hpp"

#include <map>
#include <memory>
#include <string>
#include <vector>

namespace waybill {

class group_desk {
public:
  group_desk(const desk_context& context, message_host& messages)
      : context_{context}, messages_{messages} {}

  /// Creates the group, or changes its policy. @errors `bad_argument`, `limit_reached`
  void set(const std::string& group, const policy_update& change, answer_to<void> answer);
  void remove(const std::string& group, answer_to<void> answer);
  /// @errors `bad_argument` (beyond the log), `limit_reached` (`delivery.skipped-ranges-max`)
  void seek(const std::string& group, const seek_target& target, answer_to<seek_result> answer);
  /// Takes all messages that no consumer has in hand, from one group after the other.
  void purge(const purge_wish& wish, answer_to<purge_result> answer);
  /// A person knows what retention has dropped unread.
  void saw_dropped(const std::string& group, answer_to<void> answer);

private:
  struct purging;
  using purging_ptr = std::shared_ptr<purging>;

  void append_seek(const std::string& group, message_offset place, const seek_target& target,
                   const answer_to<seek_result>& answer);
  [[nodiscard]] std::optional<seek_result> effect_of(const applied_entry& seek) const;
  void purge_next(const purging_ptr& work);
  void purge_unclaimed(const purging_ptr& work);

  const desk_context& context_;
  message_host& messages_;
  /// Groups whose first entry is not committed yet, and the calls that wait for it.
  std::map<std::string, std::vector<answer_to<void>>> creating_;
};

} // namespace waybill
