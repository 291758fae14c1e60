// A leader's desk for partitions that are used as queues: it counts what a group has before it, and
// closes the partition on a condition. Source: docs/internals/delivery.md.
//
// A look at the count and a later deletion would lose what was confirmed in between. So the leader
// decides and closes in one step, and the log tells every later leader.
#pragma once

#include "actors/rules/serving/desk_context.hpp"

namespace waybill {

class close_desk final : public control_observer {
public:
  explicit close_desk(const desk_context& context) : context_{context} {}

  /// @errors `unknown_group`
  void count(const count_wish& wish, const answer_to<group_count>& answer);
  /// Answers `closed` once that is committed; a closed partition answers so whatever the wish.
  void close(const close_wish& wish, answer_to<close_result> answer);

private:
  void leads() override { used(); }
  void joined(const join_request&) override { used(); }
  void left(consumer_id) override { used(); }
  void used() override { used_at_ = context_.time().steady; }

  /// None: a consumer has credit.
  [[nodiscard]] std::optional<milliseconds> unused_for() const;
  [[nodiscard]] bool holds_only_own(const close_wish& wish, const std::string& group) const;
  [[nodiscard]] close_verdict judge(const close_wish& wish) const;

  const desk_context& context_;
  milliseconds used_at_{};
};

} // namespace waybill
