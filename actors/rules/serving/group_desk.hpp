// A leader's desk for groups: they are made, changed, removed, sent to another place, and purged.
// Each call is answered once its entry is committed. Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/serving/desk_context.hpp"

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace waybill {

class group_desk final : public control_observer {
public:
  group_desk(const desk_context& context, message_host& messages)
      : context_{context}, messages_{messages} {}

  void leads() override { began_ = context_.lead().time().wall(); }

  /// Creates the group, or changes its policy. @errors `bad_argument`, `limit_reached`
  void set(const std::string& group, const policy_update& change, answer_to<void> answer);
  /// Creates the consumer's group if there is none, and answers whether it did. The group exists
  /// during the answer, and no removal of it is appended. @errors as `set`
  void ensure(const join_request& request, answer_to<bool> answer);
  /// Creates a group that another partition has, if there is room for it. @pre it is missing
  void inherit(const std::string& group, const group_policy& policy);
  /// As `join_result::age`. This leader knows only of its own time. @pre the group exists
  [[nodiscard]] milliseconds age_of(const std::string& group) const {
    const auto own = created_.find(group);
    const auto since = own == created_.end() ? began_ : own->second;
    const auto age = std::max<milliseconds>(context_.lead().time().wall() - since, milliseconds{0});
    // In a partition where the group has expired, it may have had any older message.
    const auto expires = context_.groups().policy_of(group)->expires;
    return expires > milliseconds{0} ? std::min(age, expires) : age;
  }
  /// Removes the group.
  void discard(const std::string& group, const discard_options& options, answer_to<void> answer);
  /// The policy and the start that the group has after a restore: its own, or those of its removal.
  [[nodiscard]] group_record restored_as(const std::string& group) const;
  /// Creates the group if it is missing, and gives it the part of a trash item that needs no new
  /// offsets. @errors `limit_reached`
  void restore(const trash_label& label, const std::string& user, const answer_to<void>& answer);
  /// Whether `restore` gives a group that exists again the settings of the removed one.
  [[nodiscard]] bool restores_policy(const trash_label& label) const;
  /// Those in which a group that exists again differs from the removed one, and will go on to.
  [[nodiscard]] std::vector<std::string> settings_not_restored(const trash_label& label) const;
  /// Removes a group because of its policy's `expires`. @pre it exists, and is not changing
  void expire(const std::string& group);
  /// A Kafka group without members expires after so long, unless it is used. @pre as for `expire`
  void begin_grace(const std::string& group, milliseconds duration, answer_to<void> answer);
  /// An entry that creates, updates or removes the group is not committed yet.
  [[nodiscard]] bool is_changing(const std::string& group) const {
    return changes_.contains(group);
  }
  [[nodiscard]] bool is_removing(const std::string& group) const {
    const auto found = changes_.find(group);
    return found != changes_.end() && found->second.action == group_action::remove;
  }
  /// @errors `bad_argument` (beyond the log), `limit_reached` (`delivery.skipped-ranges-max`)
  void seek(const std::string& group, const seek_target& target, answer_to<seek_result> answer);
  /// Takes all messages that no consumer has in hand, from one group after the other.
  void purge(const purge_wish& wish, answer_to<purge_result> answer);
  /// A person knows what retention has dropped unread.
  void saw_dropped(const std::string& group, answer_to<void> answer);

private:
  struct purging;
  using purging_ptr = std::shared_ptr<purging>;

  struct pending_change {
    group_action action = group_action::create;
    group_kind kind = group_kind::leases;
    std::vector<answer_to<void>> waiting{};
  };

  /// @param start of a new group; if it lies beyond the end, the group starts at the end
  void create_or_update(const std::string& group, const policy_update& change, message_offset start,
                        const answer_to<bool>& answer);
  [[nodiscard]] result<group_record>
  record_for(const std::string& group, const policy_update& change, message_offset start) const;
  [[nodiscard]] message_offset end_for_new_group() const;
  /// None: the item is not of the group's last removal, or that group does not differ from it.
  [[nodiscard]] std::optional<group_policy> replaced_policy(const trash_label& label) const;
  [[nodiscard]] bool takes_policy(const std::string& group, const group_policy& former) const;
  void append_restore(const std::string& group, std::uint64_t item, const std::string& user,
                      const answer_to<void>& answer);
  void append_change(group_record record, answer_to<void> answer);
  void wait_for(pending_change& change, answer_to<void> then);
  void append_seek(const std::string& group, message_offset place, const seek_target& target,
                   const answer_to<seek_result>& answer);
  [[nodiscard]] std::optional<seek_result> effect_of(const applied_entry& seek) const;
  void purge_next(const purging_ptr& work);
  void purge_unclaimed(const purging_ptr& work);
  void purge_backlog(const purging_ptr& work);

  const desk_context& context_;
  message_host& messages_;
  /// One for each group at most. A later request waits, and is then judged by the new state: two
  /// updates that were built on the same policy would undo each other.
  std::map<std::string, pending_change> changes_;
  std::size_t waiting_ = 0; ///< requests in `changes_`
  wall_time began_{};
  std::map<std::string, wall_time> created_; ///< the groups that this leader has created
};

} // namespace waybill
