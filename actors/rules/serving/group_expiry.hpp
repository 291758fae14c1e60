// Removes groups that have had no consumer for as long as their policy's `expires`. The time is the
// leader's own, so a new leader starts it anew. Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/serving/group_desk.hpp"

#include <map>
#include <optional>
#include <string>

namespace waybill {

class group_expiry final : public control_observer {
public:
  group_expiry(const desk_context& context, group_desk& groups)
      : context_{context}, groups_{groups} {}

  /// A step of each turn.
  void look();

private:
  void leads() override;
  void applied(const entry& e, const applied_entry& changes, const own_entry& known) override;
  void joined(const join_request& who) override { groups_of_[who.consumer] = who.group; }
  void left(consumer_id who) override;

  void restart(const std::string& group);
  void remove_due();

  const desk_context& context_;
  group_desk& groups_;
  std::map<consumer_id, std::string> groups_of_;
  std::map<std::string, milliseconds> deadlines_; ///< of groups that expire, on the steady clock
  std::optional<milliseconds> next_;              ///< no deadline is earlier
};

/// Whether the record removes a group because it has expired. Only such a removal has a policy.
[[nodiscard]] inline bool is_expiry(const group_record& record) {
  return record.action == group_action::remove && record.policy.expires > milliseconds{0};
}

} // namespace waybill
