// A leader that empties its partition for a person: one group after the other, what nobody has in
// hand.
#include "actors/partition/partition_leader_state.hpp"
#include "storage/model/records_codec.hpp"

#include <algorithm>

namespace waybill {

/// What is left of a purge, and who asked.
struct partition_leader_state::purge_under_way {
  bool only_look = false;
  std::vector<std::string> groups; ///< to come; the last one is being purged
  purge_result result;
  caf::typed_response_promise<purge_result> answer;

  /// The last group's, begun with its first record.
  purged_group& told() {
    if (result.groups.empty() || result.groups.back().group != groups.back())
      result.groups.push_back({groups.back()});
    return result.groups.back();
  }
};

caf::result<purge_result> partition_leader_state::purge(const purge_wish& wish) {
  if (auto why = refusal())
    return to_error(*why);
  if (!wish.group.empty())
    if (auto why = no_group(wish.group))
      return to_error(*why);
  const auto work = std::make_shared<purge_under_way>();
  work->only_look = wish.only_look;
  work->result.before = std::min(wish.before, state->next_offset());
  work->groups =
      wish.group.empty() ? state->groups().group_names() : std::vector<std::string>{wish.group};
  std::ranges::reverse(work->groups);
  work->answer = self->make_response_promise<purge_result>();
  auto promise = work->answer;
  if (work->groups.empty())
    purge_unclaimed(work);
  else
    purge_next(work);
  return promise;
}

void partition_leader_state::purge_next(const std::shared_ptr<purge_under_way>& work) {
  while (!work->groups.empty()) {
    const auto effect = state->groups().purge_of(work->groups.back(), work->result.before);
    if (!effect) { // it was deleted meanwhile
      work->groups.pop_back();
      continue;
    }
    auto& told = work->told();
    told.skipped = std::max(told.skipped, effect->skipped);
    told.in_hand = effect->in_hand;
    if (work->only_look || effect->record.purged.empty()) {
      told.messages += effect->messages;
      work->groups.pop_back();
      continue;
    }
    waiting who;
    who.then = [this, work](const failure* why) {
      if (why) {
        work->answer.deliver(to_error(*why));
        return;
      }
      if (last_seek)
        work->told().messages += last_seek->skipped;
      purge_next(work); // there may be more than fitted into that record
    };
    append(entry_kind::group, 0, shared_bytes{encode(effect->record)}, std::move(who));
    state->groups().appended(effect->record);
    return;
  }
  work->answer.deliver(work->result);
}

/// A partition without a group keeps its messages for those to come. Retention's record takes them.
/// But a group that is being made has consumers who get them at once: then it is that group's
/// purge.
void partition_leader_state::purge_unclaimed(const std::shared_ptr<purge_under_way>& work) {
  if (!creating.empty()) {
    creating.begin()->second.push_back([this, work](const failure* why) {
      if (why) {
        work->answer.deliver(to_error(*why));
        return;
      }
      work->groups = state->groups().group_names();
      purge_next(work);
    });
    return;
  }
  const auto end = work->result.before;
  purged_group nobody;
  for (const auto& each : state->groups().needed())
    nobody.messages += std::min(each.end, end).value - std::min(each.first, end).value;
  work->result.groups.push_back(nobody);
  if (work->only_look || nobody.messages == 0) {
    work->answer.deliver(work->result);
    return;
  }
  waiting who;
  who.then = [work](const failure* why) {
    if (why)
      work->answer.deliver(to_error(*why));
    else
      work->answer.deliver(work->result);
  };
  append(entry_kind::retention, 0,
         shared_bytes{encode(retention_record{end, state->groups().kept_from()})}, std::move(who));
}

} // namespace waybill
