// Reads a queue's routine from the replicated state.
#include "actors/rules/delivery/queue_routine.hpp"

#include "actors/rules/delivery/groups_content.hpp"

namespace waybill {

bool waits_for_expiry(const groups_state& state, std::string_view group) {
  const auto& all = state.read();
  const auto& g = all.groups.find(group)->second;
  if (g.counts().acked.count > g.counts().expired)
    return false;
  const auto timed = all.timed.find(g.floor());
  const auto run = all.expiries.from(g.floor());
  return (timed != all.timed.end() && timed->second.expires != wall_time{}) ||
         (run && run->offsets.first <= g.floor());
}

/// New ones have the highest offsets, as a rule.
std::uint64_t count_passing_letters(const groups_state& state, std::string_view group,
                                    wall_time now) {
  constexpr std::size_t examined_max = 10'000;
  const auto& letters = state.read().groups.find(group)->second.deaths();
  std::uint64_t passing = 0;
  auto at = letters.rbegin();
  for (auto left = std::min(letters.size(), examined_max); left > 0; --left, ++at)
    passing += std::chrono::abs(now - at->second) < letters_pass_within ? 1 : 0;
  return passing;
}

} // namespace waybill
