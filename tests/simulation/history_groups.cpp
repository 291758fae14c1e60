// A history's groups: their consumers, what people set, and when they are done.
#include "history.hpp"

#include "length_oracle.hpp"
#include "order_oracle.hpp"

#include <algorithm>

namespace waybill::simulation {

namespace {

const std::string staying_instance = "cache.a", retiring_instance = "cache.b";

} // namespace

std::string history::group_name(std::uint64_t number) { return "group-" + std::to_string(number); }

void history::add_consumers() {
  for (std::uint32_t group = 0; group < s.how.groups; ++group)
    for (std::uint32_t i = 0; i < s.how.consumers; ++i)
      consumers_.emplace_back(s, group_name(group), 201 + group * 10 + i, membership::shared);
  if (!s.how.broadcast)
    return;
  consumers_.emplace_back(s, staying_instance, 291, membership::instance);
  consumers_.emplace_back(s, retiring_instance, 292, membership::retiring_instance);
}

void history::set_group(hosted_leader& at, std::uint32_t group) {
  policy_update p;
  p.lease = milliseconds{100 + s.time.below(40)};
  p.attempts_max = static_cast<std::uint32_t>(1 + s.time.below(6));
  if (s.has_small_disks())
    p.attempts_max = scene::attempts_on_small_disks;
  p.delay = milliseconds{s.time.below(30)};
  p.jitter = 0.2;
  p.ordered = s.how.ordered && group == 0;
  draw_limits(s, group, p);
  draw_order(s, p);
  if (s.how.copies && group + 1 == s.how.groups && at.served().context().has_version_0_4())
    p.further["claims_nothing"] = "true";
  if (s.how.filters && !at.rules().state().groups().has_group(group_name(group)))
    p.filter = draw_filter(s.time);
  at.served().groups(at.now()).set(group_name(group), p, [](const result<void>&) {});
}

void history::set_filter(hosted_leader& at, std::uint32_t group) {
  if (!s.how.filters)
    return;
  policy_update p;
  p.filter = draw_filter(s.time);
  at.served().groups(at.now()).set(group_name(group), p, [](const result<void>&) {});
}

/// A consumer that joins first makes its group with the default policy.
void history::tick_groups() {
  for (auto& each : consumers_)
    each.tick();
  if (s.how.kafka)
    kafka_reader_.tick();
  // A Kafka group waits behind an undecided message, and what it holds may fill a small disk.
  if (s.how.kafka && s.has_small_disks())
    decider_.decide_last();
  decider_.tick();
  auto* l = who_leads();
  if (!l)
    return;
  for (std::uint32_t i = 0; i < s.how.groups; ++i)
    if (!l->rules().state().groups().has_group(group_name(i)) && s.time.chance(600))
      set_group(*l, i);
}

/// One transaction stays undecided until all else is settled, but for what waits behind it in an
/// ordered or Kafka group. A closed partition gets no deleted group back.
bool history::are_groups_done(hosted_leader& at) {
  const auto& groups = at.rules().state().groups();
  const auto views = at.rules().leases().views();
  const auto is_done = [&](const group_view& each) {
    return each.ready + each.leased + each.delayed == 0 &&
           !(target_ && is_on_its_way(*groups.transfers_of(each.group), target_->s.partition));
  };
  if (!std::ranges::all_of(views, [&](const auto& v) {
        return v.policy.ordered || v.policy.kind == group_kind::offsets || is_done(v);
      }))
    return false;
  if (s.eyes.transactions().undecided() <= 1)
    decider_.decide_last();
  if (s.eyes.transactions().undecided() > 0 || !std::ranges::all_of(views, is_done) ||
      std::ranges::any_of(views, [](const group_view& each) { return each.undecided > 0; }))
    return false;
  return s.eyes.is_closed() ||
         (views.size() == s.how.groups + (s.how.broadcast ? 1 : 0) + (s.how.kafka ? 1 : 0) &&
          groups.has_group(staying_instance) == s.how.broadcast &&
          !groups.has_group(retiring_instance));
}

} // namespace waybill::simulation
