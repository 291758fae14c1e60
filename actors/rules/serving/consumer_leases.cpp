// Leases that leave their consumer unsettled: for a borrower, or for a transaction.
#include "actors/rules/delivery/offset_ranges.hpp"
#include "actors/rules/serving/consumer_desk.hpp"

namespace waybill {

std::optional<settle_outcome> consumer_desk::not_borrowed(const std::string& group,
                                                          const settle_request& request) const {
  if (!context_.lead().is_serving())
    return settle_outcome{request.question, *context_.lead().refusal(), {}};
  if (borrowers_.contains(request.consumer) && request.kind != settle_kind::lend &&
      !request.ranges.empty() && context_.leases().group_of(request.consumer) == group)
    return std::nullopt;
  return settle_outcome{request.question, {ec::none, {}}, request.ranges};
}

void consumer_desk::lend(const settle_request& request, const settlement_to& answer) {
  auto& leases = context_.leases();
  const auto to = request.borrower;
  if (has_joined(to))
    return answer(
        {request.question, {ec::overloaded, "the lease number is in use; try again"}, {}});
  auto done = leases.lend(request.consumer, request.ranges, to,
                          request.span.value_or(milliseconds{0}), context_.time());
  if (!done)
    return answer({request.question, done.error(), {}});
  consumers_.insert(to);
  borrowers_.insert(to);
  if (const auto lent = leases.held_by(to); !lent.empty()) {
    const auto first = *leases.held(to, lent.front().first);
    context_.tell(&partition_observer::joined, join_request{first.group, to, first.consumer});
  }
  end_if_spent(to);
  answer({request.question, {ec::none, {}}, std::move(done->lost)});
}

void consumer_desk::end_if_spent(consumer_id who) {
  if (!borrowers_.contains(who) || !context_.leases().held_by(who).empty())
    return;
  context_.leases().leave(who, leaving::closed, context_.time());
  forget(who);
}

/// Behind a seek, the hold could reach a message that the seek opens again. The leases bound these
/// entries, and like acks they pass a full disk.
void consumer_desk::hold(const settle_request& request, const settlement_to& answer) {
  auto& leases = context_.leases();
  const auto group = leases.group_of(request.consumer);
  auto why = context_.lead().refusal();
  if (!why && !leases.may_propose())
    why = failure{ec::overloaded,
                  "a seek or purge of " + context_.lead().subject() + " is in progress; try again"};
  if (why)
    return answer({request.question, not_applied(*why), request.ranges});
  const auto id = request.transaction.value_or(transaction_id{});
  const auto asked = to_set(request.ranges);
  settle_outcome outcome{
      request.question, {ec::none, {}}, leases.hold(request.consumer, asked).lost};
  leases.worked(request.consumer, context_.time().wall);
  end_if_spent(request.consumer);
  const transaction_step step{.action = transaction_action::hold_acks,
                              .id = id,
                              .after = {{id.home, id.entry.index}},
                              .acks = {group, without(asked, to_set(outcome.lost))}};
  if (step.acks.messages.empty())
    return answer(std::move(outcome));
  context_.append(entry_kind::decision, decision_record{.steps = {step}},
                  [this, asked, outcome, answer](const result<applied_entry>& done) mutable {
                    if (!done)
                      outcome.why = done.error();
                    else if (has_applied_step(*done))
                      outcome.held = context_.lead().state().at().index;
                    else
                      outcome.lost = asked;
                    answer(std::move(outcome));
                    clients_.send_settlements();
                  });
}

} // namespace waybill
