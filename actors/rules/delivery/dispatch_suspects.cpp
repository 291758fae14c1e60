// Which consumer gets which suspect. See suspect_list.hpp.
#include "actors/rules/delivery/dispatch.hpp"

namespace waybill {

suspect_list::holding dispatch::holding() const {
  return [this](consumer_id who, message_offset offset) {
    if (const auto found = starting_.find(offset); found != starting_.end())
      return found->second == who;
    if (const auto found = reserved_.find(offset); found != reserved_.end())
      return found->second == who;
    return consumers_.at(who).lease_of(offset) != nullptr;
  };
}

/// None: there is none for this consumer, or it has as many as it may.
std::optional<message_offset> dispatch::next_suspect(consumer_id who) const {
  const auto& waiting = suspects_.waiting();
  if (waiting.empty() || suspect_would_overtake(waiting.first()))
    return std::nullopt;
  const auto offset = keys_.first_for(who, waiting);
  return offset && suspects_.may_give(who, *offset, holding()) ? offset : std::nullopt;
}

/// In turns, to each consumer with room as many as it may have.
void dispatch::begin_suspects(const group& g, gathering& out, const moment& now) {
  if (suspects_.waiting().empty())
    return; // the common case, at no cost
  std::vector<consumer_id> takers{open_.begin(), open_.end()};
  std::ranges::stable_sort(takers, std::greater{},
                           [this](consumer_id who) { return consumers_.at(who).priority; });
  for (const auto who : takers)
    suspects_.review(who, now, holding());
  while (!takers.empty()) {
    std::vector<consumer_id> served;
    for (const auto who : takers)
      if (const auto offset = open_.contains(who) ? next_suspect(who) : std::nullopt) {
        begin_suspect(g, out, *offset, who, now);
        served.push_back(who);
      }
    takers = std::move(served);
  }
}

void dispatch::begin_suspect(const group& g, gathering& out, message_offset offset, consumer_id who,
                             const moment& now) {
  suspects_.give(who, offset, now);
  if (const auto& state = g.attempts().at(offset);
      suspects_.solitary().contains(offset) && state.started > state.failed) // it is recorded
    move(just(offset), message_state::suspect, {message_state::reserved, who});
  else
    begin_attempt(g, out, offset, message_state::suspect, who);
  keys_.hold(offset, who);
}

void dispatch::end_probations(const moment& now) {
  if (suspects_.waiting().empty())
    return;
  suspects_.tick(now, [this](consumer_id who, std::span<const message_offset> given) {
    const auto& c = consumers_.at(who);
    auto active = c.settled;
    for (const auto each : given)
      if (const auto* const found = c.lease_of(each))
        active = std::max(active, found->delivered);
    return c.reserved > 0 ? std::nullopt : std::optional{active};
  });
}

/// Any of several suspects may have killed the consumer, so none of them loses its last attempt by
/// that. It makes that attempt again, alone.
std::vector<message_offset> dispatch::spared_suspects(const group& g, consumer_id who) const {
  std::size_t leased = 0;
  std::vector<message_offset> spared;
  for (const auto each : suspects_.given_to(who))
    if (const auto* const what = consumers_.at(who).lease_of(each)) {
      ++leased;
      const auto known = g.attempts().find(each);
      const auto failing_for =
          known == g.attempts().end() ? milliseconds{} : known->second.failing_for;
      if (is_last_attempt(g.policy(), what->attempt, failing_for) &&
          !expiry_.overdue().contains(each))
        spared.push_back(each);
    }
  return leased > 1 ? spared : std::vector<message_offset>{};
}

} // namespace waybill
