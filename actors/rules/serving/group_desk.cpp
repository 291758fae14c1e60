// The entries that change a group, and their answers.
#include "actors/rules/serving/group_desk.hpp"

#include "actors/rules/delivery/group.hpp"

#include <algorithm>

namespace waybill {

namespace {

group_policy default_policy(const delivery_limits& limits) {
  return {.lease = limits.lease,
          .attempts_max = static_cast<std::uint32_t>(limits.attempts_max),
          .delay = limits.delay,
          .factor = limits.factor,
          .delay_max = limits.delay_max,
          .jitter = limits.jitter};
}

group_policy changed_policy(group_policy p, const policy_update& change) {
  p.lease = change.lease.value_or(p.lease);
  p.attempts_max = change.attempts_max.value_or(p.attempts_max);
  p.delay = change.delay.value_or(p.delay);
  p.factor = change.factor.value_or(p.factor);
  p.delay_max = change.delay_max.value_or(p.delay_max);
  p.jitter = change.jitter.value_or(p.jitter);
  p.ordered = change.ordered.value_or(p.ordered);
  return p;
}

} // namespace

void group_desk::set(const std::string& group, const policy_update& change,
                     answer_to<void> answer) {
  if (const auto why = context_.lead().refusal())
    return answer(*why);
  const auto& bounds = context_.bounds().delivery;
  const auto existing = context_.groups().policy_of(group);
  if (const auto found = creating_.find(group); !existing && found != creating_.end())
    return found->second.push_back([this, group, change, answer](const result<void>& created) {
      if (created)
        set(group, change, answer);
      else
        answer(created);
    });
  const group_record record{existing ? group_action::update : group_action::create,
                            group,
                            changed_policy(existing.value_or(default_policy(bounds)), change),
                            {}};
  if (existing && record.policy == *existing)
    return answer({});
  if (const auto fine = groups_state::check_policy(record.policy, bounds); !fine)
    return answer(fine);
  if (existing)
    return context_.append(entry_kind::group, record, answering(std::move(answer)));
  if (const auto why = context_.closed()) // the group would get what the topic keeps
    return answer(*why);
  if (const auto room = context_.groups().check_create(record, creating_.size()); !room)
    return answer(room);
  creating_[group].push_back(std::move(answer));
  context_.append(entry_kind::group, record, answering([this, group](const result<void>& created) {
                    const auto waiting = creating_.extract(group);
                    for (const auto& each : waiting.mapped())
                      each(created);
                  }));
}

void group_desk::remove(const std::string& group, answer_to<void> answer) {
  if (const auto why = context_.refusal_for(group))
    return answer(*why);
  context_.append(entry_kind::group, group_record{group_action::remove, group, {}, {}},
                  answering(std::move(answer)));
}

void group_desk::saw_dropped(const std::string& group, answer_to<void> answer) {
  if (const auto why = context_.refusal_for(group))
    return answer(*why);
  const auto counts = *context_.groups().counts_of(group);
  if (counts.dropped_seen == counts.dropped_unread.count)
    return answer({});
  group_record record{group_action::seen, group, {}, {}};
  record.seen = counts.dropped_unread.count;
  context_.append(entry_kind::group, record, answering(std::move(answer)));
}

// ---- Seeks --------------------------------------------------------------------------------------

void group_desk::seek(const std::string& group, const seek_target& target,
                      answer_to<seek_result> answer) {
  auto& lead = context_.lead();
  if (const auto why = context_.refusal_of_change(group))
    return answer(*why);
  const auto end = lead.state().next_offset();
  switch (target.where) {
  case seek_target::kind::earliest:
    return append_seek(group, {}, target, answer);
  case seek_target::kind::latest:
    return append_seek(group, end, target, answer);
  case seek_target::kind::offset:
    if (target.offset <= end)
      return append_seek(group, target.offset, target, answer);
    return answer(failure{ec::bad_argument, lead.subject() + " has messages up to offset " +
                                                std::to_string(end.value) + ", not to " +
                                                std::to_string(target.offset.value)});
  case seek_target::kind::time:
    break;
  }
  const auto found = [this, &lead, group, target, answer](const result<message_offset>& place) {
    if (!place) {
      answer(place.error());
      return lead.cannot_read(place.error());
    }
    if (const auto why = lead.refusal())
      return answer(*why);
    append_seek(group, *place, target, answer);
  };
  messages_.find(target.at, lead.time().on_answer(found));
}

void group_desk::append_seek(const std::string& group, message_offset place,
                             const seek_target& target, const answer_to<seek_result>& answer) {
  const auto& bounds = context_.bounds().delivery;
  if (const auto why = context_.closed())
    return answer(*why);
  group_record record{group_action::seek, group, {}, place};
  if (!target.for_good)
    record.kept_until = skipped_until(context_.lead().stamp(), bounds.skipped_kept);
  const auto effect = context_.groups().effect_of(record);
  if (!effect)
    return answer(*context_.no_group(group));
  if (target.only_look)
    return answer(seek_result{place, effect->skipped, effect->reopened,
                              effect->skipped > 0 ? record.kept_until : wall_time{}});
  if (!target.for_good && effect->skipped > 0 && effect->skipped_ranges > bounds.skipped_ranges_max)
    return answer(failure{
        ec::limit_reached,
        "group \"" + group + "\" would have skipped messages in " +
            std::to_string(effect->skipped_ranges) + " separate ranges of " +
            context_.lead().subject() + ", and delivery.skipped-ranges-max allows " +
            std::to_string(bounds.skipped_ranges_max) +
            ": seek back to some of them, or skip permanently (`waybill group seek --permanent`)"});
  context_.append(
      entry_kind::group, record, [this, group, answer](const result<applied_entry>& outcome) {
        if (!outcome)
          answer(outcome.error());
        else if (const auto done = effect_of(*outcome))
          answer(*done);
        else
          answer(failure{ec::unknown_group, "group \"" + group + "\" has been deleted"});
      });
  context_.leases().appended(record);
}

/// Of the seek or purge that was just applied. None: its group was removed before.
std::optional<seek_result> group_desk::effect_of(const applied_entry& seek) const {
  if (!seek.before_seek)
    return std::nullopt;
  const auto& record = std::get<group_record>(seek.record);
  const auto after = *context_.groups().counts_of(record.group);
  const auto skipped = (after.skipped - seek.before_seek->skipped).count;
  return seek_result{record.start, skipped, (after.reopened - seek.before_seek->reopened).count,
                     skipped > 0 ? record.kept_until : wall_time{}};
}

// ---- Purges -------------------------------------------------------------------------------------

struct group_desk::purging {
  bool only_look = false;
  std::vector<std::string> groups; ///< still to come; the last one is being purged
  purge_result result;
  answer_to<purge_result> answer;

  /// The result of the group that is being purged.
  purged_group& told() {
    if (result.groups.empty() || result.groups.back().group != groups.back())
      result.groups.push_back({groups.back()});
    return result.groups.back();
  }
};

void group_desk::purge(const purge_wish& wish, answer_to<purge_result> answer) {
  auto& lead = context_.lead();
  if (const auto why = wish.group.empty() ? lead.refusal() : context_.refusal_for(wish.group))
    return answer(*why);
  const auto work = std::make_shared<purging>();
  work->only_look = wish.only_look;
  work->result.before = std::min(wish.before, lead.state().next_offset());
  work->groups = wish.group.empty() ? context_.groups().group_names() : std::vector{wish.group};
  std::ranges::reverse(work->groups);
  work->answer = std::move(answer);
  if (work->groups.empty())
    purge_unclaimed(work);
  else
    purge_next(work);
}

void group_desk::purge_next(const purging_ptr& work) {
  for (; !work->groups.empty(); work->groups.pop_back()) {
    const auto effect = context_.leases().purge_of(work->groups.back(), work->result.before);
    if (!effect)
      continue; // the group was removed meanwhile
    auto& told = work->told();
    told.skipped = std::max(told.skipped, effect->skipped);
    told.in_hand = effect->in_hand;
    if (work->only_look || effect->record.purged.empty()) {
      told.messages += effect->messages;
      continue;
    }
    context_.append(entry_kind::group, effect->record,
                    [this, work](const result<applied_entry>& outcome) {
                      if (!outcome)
                        return work->answer(outcome.error());
                      if (const auto done = effect_of(*outcome))
                        work->told().messages += done->skipped;
                      purge_next(work); // one record may not have held all of it
                    });
    return context_.leases().appended(effect->record);
  }
  work->answer(work->result);
}

/// A partition without a group keeps its messages for groups to come, and a retention record takes
/// them. A group that is being made delivers at once, so then the purge is that group's.
void group_desk::purge_unclaimed(const purging_ptr& work) {
  if (!creating_.empty())
    return creating_.begin()->second.push_back([this, work](const result<void>& created) {
      if (!created)
        return work->answer(created.error());
      work->groups = context_.groups().group_names();
      purge_next(work);
    });
  const auto end = work->result.before;
  purged_group nobody;
  for (const auto& each : context_.groups().needed())
    nobody.messages += std::min(each.end, end).value - std::min(each.first, end).value;
  work->result.groups.push_back(nobody);
  if (work->only_look || nobody.messages == 0)
    return work->answer(work->result);
  context_.append(entry_kind::retention, retention_record{end, context_.groups().kept_from()},
                  [work](const result<applied_entry>& outcome) {
                    if (outcome)
                      work->answer(work->result);
                    else
                      work->answer(outcome.error());
                  });
}

} // namespace waybill
