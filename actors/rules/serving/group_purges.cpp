// A purge: of one group after the other, and then of what waits for a later group.
#include "actors/rules/serving/group_desk.hpp"

#include "actors/rules/delivery/partition_history.hpp"
#include "actors/rules/delivery/transaction_table.hpp"
#include "actors/rules/delivery/trash_list.hpp"

#include <algorithm>

namespace waybill {

namespace {

message_offset decided_before(const groups_state& groups, message_offset end) {
  return std::min(end, groups.transactions().undecided_offsets().first_inside({}).value_or(end));
}

/// Then a purge of its group is one for all readers.
bool is_only_a_queue(const desk_context& partition) {
  const auto& groups = partition.groups();
  return partition.retention().is_private_queue && groups.group_count() == 1 &&
         !groups.kept_from() && !groups.history().from();
}

} // namespace

struct group_desk::purging {
  bool only_look = false;
  bool is_for_all = false; ///< it names no group
  discard_terms terms;
  std::vector<std::string> groups; ///< still to come; the last one is being purged
  purge_result result;
  answer_to<purge_result> answer;

  /// The result of the group that is being purged.
  purged_group& current() {
    if (result.groups.empty() || result.groups.back().group != groups.back())
      result.groups.push_back({groups.back()});
    return result.groups.back();
  }
};

void group_desk::purge(const purge_wish& request, answer_to<purge_result> answer) {
  auto& lead = context_.lead();
  if (const auto why = request.group.empty() ? lead.refusal() : context_.refusal_for(request.group))
    return answer(*why);
  const auto work = std::make_shared<purging>();
  work->only_look = request.only_look;
  work->is_for_all = request.group.empty();
  work->terms = context_.discarding(discard_cause::purge, request.discard);
  work->result.before = std::min(request.before, lead.state().next_offset());
  work->groups =
      request.group.empty() ? context_.groups().group_names() : std::vector{request.group};
  std::ranges::reverse(work->groups);
  work->answer = std::move(answer);
  if (work->groups.empty())
    purge_unclaimed(work);
  else
    purge_next(work);
}

void group_desk::purge_next(const purging_ptr& work) {
  for (; !work->groups.empty(); work->groups.pop_back()) {
    auto effect = context_.leases().purge_of(work->groups.back(), work->result.before);
    if (!effect)
      continue; // the group was removed meanwhile
    effect->record.discard = work->terms;
    effect->record.scope = context_.recorded(
        work->is_for_all || is_only_a_queue(context_) ? purge_scope::topic : purge_scope::group);
    auto& counts = work->current();
    effect->record.discard.joins = counts.messages > 0; // a further part of the same purge
    counts.skipped = std::max(counts.skipped, effect->skipped);
    counts.in_hand = effect->in_hand;
    if (work->only_look || effect->record.purged.empty()) {
      counts.messages += effect->messages;
      continue;
    }
    context_.append(entry_kind::group, effect->record,
                    [this, work](const result<applied_entry>& outcome) {
                      if (!outcome)
                        return work->answer(outcome.error());
                      if (const auto done = effect_of(*outcome))
                        work->current().messages += done->skipped;
                      purge_next(work); // one record may not have held all of it
                    });
    return context_.leases().appended(effect->record);
  }
  purge_backlog(work);
}

/// A later group must not get what the groups have passed over, or filtered, before the purge.
void group_desk::purge_backlog(const purging_ptr& work) {
  const auto& groups = context_.groups();
  const bool has_groups = groups.group_count() > 0;
  // Without a group nothing would keep an undecided message, and the last one may be on its way
  // out.
  const bool keeps_groups = has_groups && std::ranges::none_of(changes_, [](const auto& each) {
                              return each.second.action == group_action::remove;
                            });
  const auto end = keeps_groups ? work->result.before : decided_before(groups, work->result.before);
  auto unclaimed = work->is_for_all ? groups.unclaimed_below(end) : 0;
  if (work->is_for_all && context_.has_version_0_4())
    unclaimed += groups.unreceived_below(end);
  if (unclaimed > 0)
    work->result.groups.push_back({.group = {}, .messages = unclaimed});
  const bool has_more = (!has_groups && groups.unread_below(end) > 0) ||
                        (work->terms.until == wall_time{} && context_.has_version_0_4());
  if (work->only_look || !work->is_for_all ||
      (unclaimed == 0 && !has_more &&
       groups.trash().seekable().first_inside({}).value_or(end) >= end))
    return work->answer(work->result);
  if (const auto loaded = context_.lead().rollbacks().load_before(end); !loaded)
    return work->answer(loaded.error());
  group_record record{group_action::purge_backlog, {}, {}, end};
  record.discard = work->terms;
  record.scope = context_.recorded(purge_scope::topic);
  context_.append(entry_kind::group, record, [work](const result<applied_entry>& outcome) {
    work->answer(outcome ? result<purge_result>{work->result} : outcome.error());
  });
}

/// A partition without a group keeps its messages for groups to come, and a retention record takes
/// them. A group that is being made delivers at once, so then the purge is that group's. The record
/// would roll undecided messages back, so it ends before the first of them.
void group_desk::purge_unclaimed(const purging_ptr& work) {
  if (!changes_.empty())
    return wait_for(changes_.begin()->second, [this, work](const result<void>& created) {
      if (!created)
        return work->answer(created.error());
      work->groups = context_.groups().group_names();
      purge_next(work);
    });
  const auto end = decided_before(context_.groups(), work->result.before);
  purged_group nobody;
  nobody.messages = context_.groups().unread_below(end);
  nobody.in_hand = context_.groups().unread_below(work->result.before) - nobody.messages;
  work->result.groups.push_back(nobody);
  if (work->only_look)
    return work->answer(work->result);
  // That record would end the history too, and no restore could undo that.
  if (nobody.messages == 0 ||
      (work->terms.until != wall_time{} && !context_.groups().history_only().empty()))
    return purge_backlog(work);
  if (const auto loaded = context_.lead().rollbacks().load_before(end); !loaded)
    return work->answer(loaded.error());
  context_.append(entry_kind::retention, context_.dropping(end, work->terms),
                  [work](const result<applied_entry>& outcome) {
                    if (outcome)
                      work->answer(work->result);
                    else
                      work->answer(outcome.error());
                  });
}

} // namespace waybill
