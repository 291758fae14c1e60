// Times the claims in the order of the in-sync set, so that members rarely claim against each
// other.
#include "actors/rules/replication/election.hpp"

#include <algorithm>
#include <tuple>

namespace waybill {

namespace {

constexpr milliseconds between_claims{50};

/// The time left to the members ahead of the candidate. The leader and gone members get none.
milliseconds turn(const candidate& c) {
  const auto self = std::ranges::find(c.in_sync, c.self);
  return between_claims * std::count_if(c.in_sync.begin(), self, [&](const replica_name& each) {
           return each != c.leader && !contains(c.gone, each);
         });
}

bool has_more(const log_position& one, const log_position& other) {
  return std::tie(one.written, one.index) > std::tie(other.written, other.index);
}

/// Among the other members that have answered, the one with the longest log.
const replica_end* longest(const candidate& c) {
  const replica_end* best = nullptr;
  for (const auto& each : c.ends)
    if (each.who != c.self && contains(c.in_sync, each.who) &&
        (!best || has_more(each.last, best->last)))
      best = &each;
  return best;
}

/// An answer counts even if the node's copy no longer does.
bool have_all_answered(const candidate& c) {
  return std::ranges::all_of(c.in_sync, [&](const replica_name& member) {
    return member.node == c.self.node ||
           std::ranges::any_of(c.ends, [&](const auto& e) { return e.who.node == member.node; });
  });
}

/// Whether the candidate has every confirmed entry, whichever replicas are members by now.
bool has_all_confirmed(const candidate& c) {
  return c.is_whole && c.keepers < 1 + c.ends.size() + c.min_in_sync &&
         std::ranges::none_of(c.ends, [&](const auto& e) { return has_more(e.last, c.last); });
}

/// The extra wait because other logs may be longer. None: do not stand, as one is or might be
/// longer.
std::optional<milliseconds> wait_for_ends(const candidate& c) {
  const auto* best = longest(c);
  if ((best && has_more(best->last, c.last)) || c.reachable < c.min_in_sync || lacks_a_word(c))
    return std::nullopt;
  return have_all_answered(c) || has_all_confirmed(c)
             ? milliseconds{}
             : std::max(milliseconds{}, c.session_timeout - c.asking_for);
}

/// Judged only by what the candidate knows of the leader.
std::optional<milliseconds> turn_to_claim(const candidate& c) {
  if (!contains(c.in_sync, c.self))
    return std::nullopt; // a non-member may lack committed entries
  if (c.was_asked || c.self == c.leader)
    return milliseconds{};
  switch (c.sight) {
  case leader_sight::heard:
    return std::nullopt;
  case leader_sight::gone:
    return std::max(milliseconds{}, turn(c) - c.silent_for);
  case leader_sight::silent:
    if (c.reachable < c.min_in_sync)
      return std::nullopt; // the candidate could not commit, and the leader perhaps can
    return std::max(milliseconds{}, c.session_timeout + turn(c) - c.silent_for);
  }
  return std::nullopt;
}

} // namespace

bool must_ask(const candidate& c) {
  if (c.current == epoch{})
    return false;
  if (!contains(c.in_sync, c.self))
    return c.leader.node == c.self.node;
  return !c.is_sure && c.in_sync.size() > 1 && turn_to_claim(c);
}

bool lacks_a_word(const candidate& c) {
  return must_ask(c) && contains(c.in_sync, c.self) && c.min_in_sync > 1 && !longest(c) &&
         !have_all_answered(c) && !has_all_confirmed(c);
}

std::optional<replica_name> whom_to_ask(const candidate& c) {
  if (!must_ask(c) || c.leader.node != c.self.node)
    return std::nullopt;
  const auto* best = longest(c);
  const bool is_better = best && (!contains(c.in_sync, c.self) || has_more(best->last, c.last));
  return is_better ? std::optional{best->who} : std::nullopt;
}

std::optional<milliseconds> claim_delay(const candidate& c) {
  if (c.current == epoch{})
    return c.session_timeout * c.place_in_replicas;
  const auto turn = turn_to_claim(c);
  if (!turn || !must_ask(c))
    return turn;
  const auto wait = wait_for_ends(c);
  return wait ? std::optional{std::max(*turn, *wait)} : std::nullopt;
}

std::vector<replica_name> claimed_set(const candidate& c) {
  if (c.current == epoch{})
    return {c.self};
  auto set = c.in_sync;
  if (c.self != c.leader && contains(set, c.leader) && set.size() > c.min_in_sync)
    std::erase(set, c.leader);
  return set;
}

} // namespace waybill
