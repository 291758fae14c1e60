// Questions to a redelivery policy, and what follows from its answers.
#include "actors/partition/leading/policy_desk.hpp"

#include "actors/rules/delivery/group.hpp"

namespace waybill {

namespace {

/// All leaders see a late policy, and people are told once.
void tell_late(caf::local_actor& self, extension_slot& policy, bool late) {
  if (policy.late.load(std::memory_order_relaxed) == late || policy.late.exchange(late) == late)
    return;
  raise_alarm(self, {"policy-late", policy.title(), alarm_level::warning,
                     "the " + policy.title() +
                         (late ? " did not answer in time: the groups' own policies apply"
                               : " answers in time again"),
                     late});
}

} // namespace

bool policy_desk::takes(const settle_request& request, const settlement_to& answer) {
  auto& node = *scope_.node;
  if (request.kind != settle_kind::nack || node.extensions.slots().empty())
    return false;
  const auto offset = request.ranges.front().first;
  const auto held = served_.lead().leases().held(request.consumer, offset);
  if (!held)
    return false; // the consumer has lost the message, and is told so
  auto* const slot = node.extensions.redelivery_of(scope_.topic, held->group);
  if (!slot)
    return false;
  const auto attempts_max = served_.context().groups().policy_of(held->group)->attempts_max;
  const auto policy = slot->find<redelivery_actor>();
  if (!policy || held->attempt >= attempts_max)
    return false; // no policy runs, or nothing is left to decide
  auto reason = cut_reason(request.reason, node.bounds.delivery.reason_bytes_max);
  const auto weight = sizeof(failed_message) + reason.size();
  const auto failed = slot->in_hand.hold(
      std::make_shared<const failed_message>(scope_.topic, scope_.partition.number, offset,
                                             held->group, held->consumer, std::move(reason),
                                             held->attempt, attempts_max, request.span),
      weight);
  if (!failed)
    return false; // the policy hangs, and keeps what it was asked about
  const auto number = next_number_++;
  questions_.emplace(number, question{request, held->lease, answer});
  scope_.self->request(policy, node.bounds.extensions.redelivery_timeout, atom::failed_v, failed)
      .then(
          [this, number, slot](const redelivery& decided) {
            tell_late(*scope_.self, *slot, false);
            answered(number, decided);
          },
          [this, number, slot](const caf::error& why) {
            if (why == caf::sec::request_timeout)
              tell_late(*scope_.self, *slot, true);
            answered(number, redelivery::again());
          });
  return true;
}

void policy_desk::answered(std::uint64_t number, const redelivery& answer) {
  const auto found = questions_.extract(number);
  if (!found)
    return; // the nack was settled without this answer
  settle(found.mapped(), answer);
  served_.context().turn();
}

void policy_desk::settle(const question& asked, const redelivery& answer) {
  served_.consumers(scope_.now())
      .settle(asked.nack, {asked.lease, answer.delay, answer.then}, asked.answer);
}

void policy_desk::settle_unjudged(consumer_id who) {
  std::erase_if(questions_, [this, who](const auto& each) {
    if (each.second.nack.consumer != who)
      return false;
    settle(each.second, redelivery::again());
    return true;
  });
}

void policy_desk::ends(const failure& told) {
  for (const auto& [number, each] : std::exchange(questions_, {}))
    each.answer({each.nack.question, told, {}});
  clients_.send_settlements();
}

} // namespace waybill
