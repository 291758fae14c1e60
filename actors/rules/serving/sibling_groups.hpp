// A consumer creates its group only where there is a leader, and may be gone when the other
// partitions return. So a new leader asks the topic's other partitions, its siblings, for groups
// that it lacks. Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/serving/group_desk.hpp"
#include "actors/rules/serving/growth_requests.hpp"

#include <set>

namespace waybill {

class growth_host;

class sibling_groups final : public control_observer {
public:
  /// @param host null: the topic has one partition
  sibling_groups(desk_context& context, group_desk& groups, growth_host* host);

  /// Settled messages must stay, since a group may be missing. That never causes a refusal.
  [[nodiscard]] bool must_keep() const {
    return !is_complete_ && context_.time().steady < keeps_until_.value_or(milliseconds::min()) &&
           !context_.is_disk_full();
  }
  /// The response to a sibling.
  [[nodiscard]] parent_response describe() const;
  /// A step of each turn.
  void look() {
    if (!is_complete_ && !is_asking_)
      ask_if_due();
  }

private:
  void leads() override;
  void removing(const std::string& group) override;

  void begin_keeping();
  void ask_if_due();
  void take(const result<parent_response>& response);
  void end_round(bool has_heard_all);

  desk_context& context_;
  group_desk& groups_;
  growth_host* host_;
  std::uint32_t self_, count_;
  std::uint32_t next_ = 0; ///< the sibling to ask
  /// No sibling has a group that this partition lacks. Later groups find this leader themselves.
  bool is_complete_;
  bool is_asking_ = false;
  bool has_silent_ = false, has_missing_ = false; ///< a sibling, and a group, in this round
  milliseconds asks_at_{}, pause_{};
  std::optional<milliseconds> keeps_until_;
  std::set<std::string> removed_; ///< under this leader; a sibling may be slower
};

} // namespace waybill
