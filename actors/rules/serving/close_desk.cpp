// The conditions of a closing, and its entry.
#include "actors/rules/serving/close_desk.hpp"

#include <algorithm>

namespace waybill {

std::optional<milliseconds> close_desk::unused_for() const {
  for (const auto& group : context_.groups().group_names())
    if (context_.leases().count_of(group)->receiving > 0)
      return std::nullopt;
  return context_.time().steady - used_at_;
}

void close_desk::count(const count_wish& wish, const answer_to<group_count>& answer) {
  if (const auto why = context_.refusal_for(wish.group))
    return answer(*why);
  if (wish.is_use)
    used();
  auto found = *context_.leases().count_of(wish.group);
  found.unused_for = unused_for().value_or(milliseconds{0});
  answer(found);
}

bool close_desk::holds_only_own(const close_wish& wish, const std::string& group) const {
  const auto& lead = context_.lead();
  std::uint64_t own = 0;
  for (const auto& each : context_.leases().holders_of(group))
    own += each.name.starts_with(wish.own_consumers) ? each.held : 0;
  const auto counted = *context_.leases().count_of(group);
  return lead.log().next_offset() == lead.state().next_offset() && counted.unsettled == own &&
         counted.dead_held <= wish.own_letters;
}

/// Messages that are appended count: they are confirmed before the closing is committed.
close_verdict close_desk::judge(const close_wish& wish) const {
  const auto& lead = context_.lead();
  if (wish.if_unused_for && unused_for() < wish.if_unused_for)
    return close_verdict::in_use;
  const auto groups = context_.groups().group_names();
  if (wish.if_one_group && groups.size() > 1)
    return close_verdict::in_use;
  if (wish.if_empty && !wish.own_consumers.empty() && groups.size() == 1)
    return holds_only_own(wish, groups.front()) ? close_verdict::closed : close_verdict::not_empty;
  for (const auto& each : groups)
    if (wish.if_no_letters && context_.leases().has_letters(each))
      return close_verdict::not_empty;
  // Who asks for no messages and no dead letters means the settled ones that `keep` holds too.
  if (wish.if_empty && wish.if_no_letters && !context_.groups().owed_or_promised().empty())
    return close_verdict::not_empty;
  if (wish.if_empty &&
      (lead.log().next_offset() != lead.state().next_offset() || !context_.groups().is_empty()))
    return close_verdict::not_empty;
  return close_verdict::closed;
}

void close_desk::close(const close_wish& wish, answer_to<close_result> answer) {
  if (const auto why = context_.lead().refusal())
    return answer(*why);
  if (context_.groups().is_closed())
    return answer(close_result{close_verdict::closed});
  if (const auto why = context_.closed())
    return answer(*why);
  // A seek may open messages again, and a new group gets those that the topic keeps.
  const auto under_way = context_.lead().log().kept_from(log_index{});
  if (std::ranges::find(under_way, entry_kind::group, &entry::kind) != under_way.end())
    return answer(failure{ec::overloaded, "a change to a group of " + context_.lead().subject() +
                                              " is in progress; try again"});
  if (const auto verdict = judge(wish); verdict != close_verdict::closed)
    return answer(close_result{verdict});
  const group_record record{group_action::close, {}, {}, {}};
  context_.leases().appended(record);
  context_.append(entry_kind::group, record,
                  [answer = std::move(answer)](const result<applied_entry>& outcome) {
                    if (outcome)
                      answer(close_result{close_verdict::closed});
                    else
                      answer(outcome.error());
                  });
}

} // namespace waybill
