// Compares what goes out with what still waits, and with who else holds messages.
#include "order_oracle.hpp"

#include "actors/rules/delivery/groups_content.hpp"
#include "history.hpp"

#include <algorithm>

namespace waybill::simulation {

namespace {

/// The witness's keys are 1 to 5, by the same hash.
std::uint64_t level_of(const scene& s, const group_policy& policy, message_offset offset) {
  return std::min<std::uint64_t>(s.eyes.key_of(offset) - 1, policy.priorities);
}

bool is_ready(const leader& lead, const group& g, message_offset offset) {
  return std::ranges::any_of(lead.leases().standings_of(offset), [&g](const standing& each) {
    return each.group == g.name() && each.now == standing::place::ready;
  });
}

/// Messages that wait for a filter or for their burial would show as ready. A retry needs a commit
/// first, so others may pass it.
void check_priority(scene& s, const leader& lead, const group& g, message_offset sent) {
  if (s.how.filters || s.how.limits || s.was_disk_full || g.attempts().contains(sent))
    return;
  const auto level = level_of(s, g.policy(), sent);
  for (auto each = g.floor(); each < lead.state().next_offset(); each = after(each)) {
    if (g.settled().contains(each) || g.attempts().contains(each) || !is_ready(lead, g, each))
      continue;
    const auto other = level_of(s, g.policy(), each);
    demand(
        other < level || (other == level && sent < each),
        "a message goes out while one waits that has a higher priority, or the same and is older");
    s.seen.saw("older message of a lower priority passed", each < sent);
  }
}

} // namespace

void draw_order(scene& s, policy_update& into) {
  if (s.how.priorities && into.ordered == false)
    into.priorities = static_cast<std::uint32_t>(s.time.below(5));
  if (s.how.single_active)
    into.single_active = s.time.chance(800);
  if ((s.how.priorities || s.how.single_active) && s.time.chance(400))
    into.delay = milliseconds{0}; // only then does a failed message keep its place
}

void add_priority(const scene& s, message_view& into) {
  constexpr std::string_view digits = "01234";
  if (s.how.priorities)
    into.headers.emplace_back(priority_header, digits.substr(hash_of(into.body).low % 5, 1));
}

void check_order(scene& s, const leader& lead, const std::string& group,
                 const delivery_order& what) {
  const auto& g = lead.state().groups().read().groups.at(group);
  if (g.policy().priorities > 0)
    check_priority(s, lead, g, what.offset);
  if (!g.policy().single_active || what.attempt > 1) // a retry may have begun under an older policy
    return;
  const auto holders = lead.leases().holders_of(group);
  demand(std::ranges::count_if(holders, [](const auto& each) { return each.held > 0; }) == 1,
         "two consumers hold messages of a group with a single active consumer");
  s.seen.saw("single active consumer served while another waits",
             lead.leases().count_of(group)->receiving > 1);
}

} // namespace waybill::simulation
