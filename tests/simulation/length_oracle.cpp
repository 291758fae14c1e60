#include "length_oracle.hpp"

#include "history.hpp"

namespace waybill::simulation {

namespace {

/// An ordered group that refuses would wait for ever behind the last undecided transaction.
overflow_mode mode_of(const plan& how, std::uint32_t group) {
  if (how.ordered && group == 0 && how.prepared > 0)
    return overflow_mode::dead_letter;
  constexpr std::array modes{overflow_mode::refuse, overflow_mode::dead_letter,
                             overflow_mode::refuse_and_dead_letter};
  return modes.at((how.seed + group) % modes.size());
}

} // namespace

/// A batch always fits beside one undecided message.
void draw_limits(scene& s, std::uint32_t group, policy_update& into) {
  if (!s.how.limits)
    return;
  into.overflow = mode_of(s.how, group);
  into.max_length = s.time.chance(800) ? 4 + s.time.below(8) : no_length_limit;
  into.max_bytes = s.time.chance(400) ? 120 + s.time.below(100) : no_length_limit;
}

/// An empty group takes a whole batch, and its consumers' credit counts. Dead letters that wait for
/// a filter or for the disk would show as ready.
void check_length(scene& s, const leader& lead, message_offset before) {
  if (!s.how.limits || s.how.filters || s.was_disk_full || lead.log().next_offset() == before)
    return;
  const auto appended = lead.log().next_offset().value - lead.state().next_offset().value;
  for (const auto& each : lead.leases().views()) {
    const auto waiting = each.ready + each.delayed + each.undecided;
    if (each.policy.overflow == overflow_mode::refuse && each.policy.max_length && waiting > 0)
      demand(waiting + appended <= *each.policy.max_length,
             "a batch takes a group past its length limit");
  }
}

void check_overflow(scene& s, const delivery_record& record) {
  for (const auto& changes : record.groups)
    for (const auto& each : changes.dead) {
      if (each.why != failed_because::overflow)
        continue;
      auto mode = overflow_mode::refuse;
      for (std::uint32_t group = 0; s.how.limits && group < s.how.groups; ++group)
        if (changes.group == history::group_name(group))
          mode = mode_of(s.how, group);
      demand(mode != overflow_mode::refuse, "a message overflows in a group that never drops any");
      s.seen.saw("oldest message dropped", mode == overflow_mode::dead_letter);
      s.seen.saw("newest message buried", mode == overflow_mode::refuse_and_dead_letter);
    }
}

} // namespace waybill::simulation
