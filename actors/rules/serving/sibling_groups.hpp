// A consumer creates its group only where it reaches a leader, and may be gone when the other
// partitions return. So a leader that is new, or was unreachable, asks the topic's other
// partitions, its siblings, for groups that it lacks. Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/serving/group_desk.hpp"
#include "actors/rules/serving/growth_requests.hpp"

#include <map>

namespace waybill {

class growth_host;

class sibling_groups final : public control_observer {
public:
  /// @param host null: nobody can be asked, so only the grace period applies
  sibling_groups(desk_context& context, group_desk& groups, growth_host* host);
  void set(const topic_layout& layout);

  /// Settled messages must stay, since a group may be missing.
  [[nodiscard]] bool must_keep() const { return keeps_since_.has_value(); }
  /// The response to a sibling.
  [[nodiscard]] parent_response describe() const;
  /// A step of each turn.
  void look() {
    if (!is_complete_ || count_ > 1)
      look_for_groups();
  }

private:
  struct round {
    milliseconds began{};
    std::uint32_t next = 0; ///< the sibling to ask
    bool has_silent = false, has_missing = false;
  };

  void leads() override;
  void removing(const std::string& group) override;

  [[nodiscard]] milliseconds steady() const { return context_.time().steady; }
  [[nodiscard]] milliseconds grace() const { return context_.lead().terms().broadcast_grace; }
  void look_for_groups();
  void look_at_links();
  void ask_if_due();
  void take(const result<parent_response>& response);
  void take(const inherited_group& group);
  void end_round(bool has_heard_all);
  void report();

  desk_context& context_;
  group_desk& groups_;
  growth_host* host_;
  std::uint32_t self_, count_ = 1;
  /// No sibling has a group that this partition lacks. Later groups find this leader themselves.
  bool is_complete_ = true;
  bool is_asking_ = false;
  bool may_be_late_ = false; ///< a subscription may have opened without this partition
  std::optional<milliseconds> keeps_since_, awaits_kafka_since_;
  milliseconds asks_at_{}, pause_{};
  milliseconds unreachable_at_{};  ///< as `growth_host` has last told, or before this term
  milliseconds rounds_count_at_{}; ///< an earlier round may not see a subscription's group yet
  std::optional<round> round_;
  std::string obstacle_, reported_; ///< why the last round left it incomplete; the alarm's text
  std::map<std::string, milliseconds> removed_; ///< and when; a sibling may be slower
};

} // namespace waybill
