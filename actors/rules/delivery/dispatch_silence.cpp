// Consumers that say nothing: one that hangs, or whose machine is gone, keeps its connection for a
// while, and would be given message after message, each to come late by a lease. See dispatch.hpp.
#include "actors/rules/delivery/dispatch.hpp"

#include <utility>

namespace waybill {

/// A lease of it ran out. What was meant for it is anybody's, and so are its keys; what else it has
/// in hand stays with it until that runs out too.
void dispatch::falls_silent(consumer_id who, consumer& c, const moment& now) {
  if (c.takes == taking::one) // it waits for an answer, so it is there
    return;
  if (!silent_.emplace(who, now.steady).second)
    return;
  unreserve(who);
  c.place_in_line = ++last_in_line_;
  leave_keys(who);
  refresh(who, c);
}

/// Whatever it says, it is there.
void dispatch::hear(consumer_id who) {
  if (silent_.erase(who) > 0)
    refresh(who, consumers_.at(who));
}

std::vector<silent_consumer> dispatch::silent() const {
  std::vector<silent_consumer> all;
  for (const auto& [who, since] : silent_)
    all.push_back({consumers_.at(who).name, since});
  return all;
}

std::vector<lapsed_leases> dispatch::take_lapsed() { return std::exchange(lapsed_, {}); }

} // namespace waybill
