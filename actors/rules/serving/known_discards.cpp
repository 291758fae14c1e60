// Gathers discards from the trash, and from what the groups keep for their seeks and redrives.
#include "actors/rules/serving/known_discards.hpp"

#include "actors/rules/delivery/groups_content.hpp"
#include "actors/rules/delivery/offset_ranges.hpp"

namespace waybill {

namespace {

offset_ranges dead_letters_inside(const group& g, offset_range within) {
  offset_ranges held;
  for (auto at = g.deaths().lower_bound(within.first);
       at != g.deaths().end() && at->first < within.end; ++at)
    add_behind(held, just(at->first));
  return held;
}

/// A merged item may have acknowledged messages, and so may one of an unverified commit. A group
/// that was created again gets the messages of its former self anew.
bool proves_discard(const trash_label& label, const group* present) {
  using enum discard_cause;
  const auto cause = label.terms.cause;
  return label.bridged == 0 && cause != filter && cause != unverified_commit &&
         (present == nullptr || (cause != group_deleted && cause != group_expired));
}

} // namespace

std::vector<discarded_range> known_discards(const groups_state& groups, offset_range within) {
  const auto& all = groups.read();
  std::vector<discarded_range> found;
  std::size_t ranges = 0;
  const auto add = [&](const std::string& name, discard_cause cause, offset_ranges messages) {
    ranges += messages.size();
    if (!messages.empty() && ranges <= discarded_ranges_max)
      found.push_back({name, cause, std::move(messages)});
  };
  for (const auto& [name, each] : all.groups)
    add(name, discard_cause::none, dead_letters_inside(each, within));
  for (const auto& [id, item] : all.trash.items()) {
    const auto at = all.groups.find(item.label.group);
    const auto* const present = at == all.groups.end() ? nullptr : &at->second;
    if (!proves_discard(item.label, present))
      continue;
    for (const auto* const part : {&item.messages, &item.dead_letters})
      add(item.label.group, item.label.terms.cause,
          present != nullptr ? common(part->inside(within), present->settled().inside(within))
                             : part->inside(within));
  }
  for (const auto& [name, each] : all.groups) {
    add(name, discard_cause::purge,
        common(each.hidden().inside(within), each.settled().inside(within)));
    for (const auto& [until, skipped] : each.skipped())
      add(name, discard_cause::seek, skipped.inside(within));
  }
  return found;
}

} // namespace waybill
