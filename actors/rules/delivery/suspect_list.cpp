// What makes a suspect, and the probation of consumers.
#include "actors/rules/delivery/suspect_list.hpp"

#include <algorithm>

namespace waybill {

namespace {

/// Suspects have not killed a consumer that has held them for so long, and settled nothing.
constexpr milliseconds probation_idle{2'000};
/// A consumer that settles other messages may not have reached its suspects yet.
constexpr milliseconds probation_busy{30'000};

} // namespace

/// What failed twice or more, the last time because its consumer vanished, or has one attempt left
/// after that, may be what consumers die of. Nobody can tell it from its neighbours, which were in
/// the same hands. So from here on each of them is in different ones, and only what kills fails.
bool suspect_list::is_suspect(const group_policy& policy, const attempts_state& attempts) {
  constexpr std::uint32_t failures = 2; // a single one may be the network's
  return attempts.why == failed_because::disconnected &&
         (attempts.failed >= failures || attempts.failed + 1 >= policy.attempts_max);
}

bool suspect_list::may_give(consumer_id who, message_offset offset, const holding& has) const {
  const auto given = given_to(who);
  const auto kept = std::ranges::find_if(given, [&](auto each) { return has(who, each); });
  return kept == given.end() || (given.size() < probations_.at(who).allowed &&
                                 !solitary_.contains(*kept) && !solitary_.contains(offset));
}

void suspect_list::give(consumer_id who, message_offset offset, const moment& now) {
  auto& p = probations_[who];
  p.held.push_back(offset);
  p.since = now.steady;
  p.due = now.steady + probation_idle;
}

std::span<const message_offset> suspect_list::given_to(consumer_id who) const {
  const auto found = probations_.find(who);
  return found == probations_.end() ? std::span<const message_offset>{} : found->second.held;
}

void suspect_list::review(consumer_id who, const moment& now, const holding& has) {
  const auto found = probations_.find(who);
  if (found == probations_.end())
    return;
  auto& p = found->second;
  if (const auto gone = std::erase_if(p.held, [&](auto each) { return !has(who, each); })) {
    p.allowed = gone;
    p.due = p.held.empty() ? std::nullopt : std::optional{now.steady + probation_idle};
  }
}

void suspect_list::tick(const moment& now, const activity& last_active) {
  for (auto& [who, p] : probations_) {
    if (!p.due || *p.due > now.steady)
      continue;
    const auto active = last_active(who, p.held);
    const auto idle = std::max(now.wall - active.value_or(now.wall), milliseconds{0});
    if (!active || (idle < probation_idle && now.steady - p.since < probation_busy)) {
      p.due = now.steady + probation_idle - idle;
    } else {
      p.allowed = std::max(p.allowed, 2 * p.held.size());
      p.due.reset();
    }
  }
}

std::optional<milliseconds> suspect_list::next_tick() const {
  std::optional<milliseconds> next;
  if (!waiting_.empty())
    for (const auto& [who, p] : probations_)
      if (p.due && (!next || *p.due < *next))
        next = p.due;
  return next;
}

} // namespace waybill
