// What a leader answers to people: how it stands, dead letters sent back or purged.
#include "actors/partition/partition_leader_state.hpp"
#include "actors/rules/alarms/alarms.hpp"
#include "actors/rules/delivery/group.hpp"
#include "actors/rules/delivery/redriven_batch.hpp"
#include "storage/model/records_codec.hpp"

#include <algorithm>
#include <tuple>

namespace waybill {

partition_view partition_leader_state::describe() {
  partition_view view;
  view.number = args.partition.number;
  view.leading = args.leading;
  view.state = now_is == phase::recovering ? "recovering" : "leading";
  view.leader = args.node->node;
  view.min_in_sync = args.min_in_sync;
  view.replicas = record.replicas;
  for (const auto& each : record.in_sync)
    view.in_sync.push_back(each.node);
  view.detail = what_holds_up();
  if (!state)
    return view;
  view.commit = state->at();
  view.next = state->next_offset();
  view.groups = state->groups().views();
  const auto now = now_of(*self).wall;
  for (auto& each : view.groups)
    if (const auto due = state->groups().first_due(each.group, now))
      each.oldest = now - state->keeper().age_at(now, *due);
  if (const auto first = args.node->data->first_message(args.partition, message_offset{});
      first && *first)
    view.first = **first;
  else
    view.first = view.next;
  if (const auto dropped = args.node->data->dropped(args.partition))
    view.held = state->confirmed() - std::min(state->confirmed(), dropped->messages);
  view.longest_wait = state->longest_wait();
  return view;
}

caf::result<finding> partition_leader_state::explain(const std::string& group) {
  if (auto why = refusal())
    return to_error(*why);
  if (auto why = no_group(group))
    return to_error(*why);
  const auto now = now_of(*self);
  const auto& groups = state->groups();
  auto views = describe().groups;
  group_facts facts;
  facts.topic = args.topic;
  facts.partition = args.partition.number;
  facts.state = std::move(*std::ranges::find(views, group, &group_view::group));
  facts.now = now.wall;
  facts.waits_for = held_up ? held_up_text : std::string{};
  facts.first = groups.first_due(group, now.wall);
  facts.consumers = groups.consumers_of(group, now);
  facts.failures = failures_by_reason(*groups.attempts_of(group));
  if (const auto next = groups.next_delayed(group, now))
    std::tie(facts.next_delayed, facts.delayed_until) = *next;
  facts.passed = groups.passed_limits(group);
  const auto fill = groups.fill_of(group);
  facts.pace = gauges_of(group).pace.at(fill->settled, fill->unsettled, now.steady);
  return diagnose(facts);
}

/// Behind what the writer still has to write: a letter that was just made is in the list.
caf::result<letter_list> partition_leader_state::letters(const std::string& group,
                                                         message_offset from, std::uint32_t most) {
  auto promise = self->make_response_promise<letter_list>();
  self->request(writer, caf::infinite, atom::record_v,
                record_list{}) // it answers, or the node ends
      .then([this, promise, group, from, most](done) {
        (void)ask_reader(role::storage_reader, promise, atom::letters_v, args.partition, group,
                         from, most);
      });
  return promise;
}

caf::result<seek_result> partition_leader_state::seek(const std::string& group,
                                                      const seek_target& target) {
  if (auto why = refusal_of_change(group))
    return to_error(*why);
  if (target.where == seek_target::kind::offset && target.offset > state->next_offset())
    return to_error({ec::bad_argument, partition_text(args.topic, args.partition.number) +
                                           " has messages up to offset " +
                                           std::to_string(state->next_offset().value) +
                                           ", not to " + std::to_string(target.offset.value)});
  auto promise = self->make_response_promise<seek_result>();
  if (target.where != seek_target::kind::time) {
    const auto place = target.where == seek_target::kind::earliest ? message_offset{}
                       : target.where == seek_target::kind::latest ? state->next_offset()
                                                                   : target.offset;
    append_seek(group, place, target, promise);
    return promise;
  }
  const auto reader = find_role<storage_reader_actor>(self->system(), role::storage_reader);
  if (!reader)
    return to_error({ec::partition_offline, "the storage reader is being started; repeat"});
  self->request(reader, args.node->bounds.storage.request_timeout, atom::find_v, args.partition,
                std::int64_t{target.at.time_since_epoch().count()})
      .then(
          [this, group, target, promise](message_offset found) mutable {
            if (auto why = refusal())
              promise.deliver(to_error(*why));
            else
              append_seek(group, found, target, promise);
          },
          [this, promise](const caf::error& why) mutable {
            promise.deliver(why);
            cannot_read(to_failure(why));
          });
  return promise;
}

void partition_leader_state::append_seek(const std::string& group, message_offset place,
                                         const seek_target& how,
                                         caf::typed_response_promise<seek_result> answer) {
  const auto& bounds = args.node->bounds.delivery;
  const auto now = std::max(now_of(*self).wall, state->groups().latest());
  const group_record record{group_action::seek,
                            group,
                            {},
                            place,
                            how.for_good ? wall_time{} : skipped_until(now, bounds.skipped_kept)};
  const auto effect = state->groups().effect_of(record);
  const auto refuse = [&answer](const failure& why) { answer.deliver(to_error(why)); };
  if (!effect)
    return refuse(*no_group(group));
  if (how.only_look) {
    answer.deliver(seek_result{place, effect->skipped, effect->reopened,
                               effect->skipped > 0 ? record.kept_until : wall_time{}});
    return;
  }
  if (!how.for_good && effect->skipped > 0 && effect->skipped_ranges > bounds.skipped_ranges_max)
    return refuse({ec::limit_reached,
                   "group \"" + group + "\" would have skipped messages in " +
                       std::to_string(effect->skipped_ranges) + " separate ranges of " + subject() +
                       ", and delivery.skipped-ranges-max keeps " +
                       std::to_string(bounds.skipped_ranges_max) +
                       ": seek back to some of them, or skip for good (`waybill group seek "
                       "--for-good`)"});
  waiting who;
  who.then = [this, group, answer](const failure* why) mutable {
    if (why)
      answer.deliver(to_error(*why));
    else if (last_seek)
      answer.deliver(*last_seek);
    else
      answer.deliver(
          to_error({ec::unknown_group, "group \"" + group + "\" was deleted meanwhile"}));
  };
  append(entry_kind::group, 0, shared_bytes{encode(record)}, std::move(who));
  state->groups().appended(record);
}

caf::result<done> partition_leader_state::saw_dropped(const std::string& group) {
  if (auto why = refusal())
    return to_error(*why);
  const auto counts = state->groups().counts_of(group);
  if (!counts)
    return to_error(*no_group(group));
  if (counts->dropped_seen == counts->dropped_unread.count)
    return done{};
  auto promise = self->make_response_promise<done>();
  waiting who;
  who.then = [promise](const failure* why) mutable {
    if (why)
      promise.deliver(to_error(*why));
    else
      promise.deliver(done{});
  };
  const group_record record{group_action::seen, group, {}, {}, {}, counts->dropped_unread.count};
  append(entry_kind::group, 0, shared_bytes{encode(record)}, std::move(who));
  return promise;
}

caf::result<redrive_result>
partition_leader_state::redrive(const std::string& group,
                                const std::vector<message_offset>& offsets) {
  if (auto why = refusal_of_change(group))
    return to_error(*why);
  redrive_result result;
  const auto taken = take_free(group, offsets, result);
  auto promise = self->make_response_promise<redrive_result>();
  read_taken(
      group, taken,
      [this, group, promise, result](const letter_list& letters) {
        append_redrive(group, *letters, result, promise);
      },
      [promise](const failure& why) mutable { promise.deliver(to_error(why)); });
  return promise;
}

void partition_leader_state::append_redrive(const std::string& group,
                                            const std::vector<dead_letter>& letters,
                                            redrive_result result,
                                            caf::typed_response_promise<redrive_result> answer) {
  const auto give_up = [&](const failure& why) {
    for (const auto& each : letters)
      moving.erase({group, each.offset});
    answer.deliver(to_error(why));
  };
  if (auto why = refusal())
    return give_up(*why);
  if (letters.empty()) {
    answer.deliver(std::move(result));
    return;
  }
  auto batch = redriven_batch(args.topic, args.partition.number, letters);
  if (!batch)
    return give_up(batch.error());
  redrive_record record{group, {}, *std::move(batch)};
  for (const auto& letter : letters)
    record.dead_letters.push_back(letter.offset);
  result.removed = record.dead_letters;
  for (std::uint64_t i = 0; i < letters.size(); ++i)
    result.offsets.push_back(message_offset{log->next_offset().value + i});
  waiting who;
  who.then = [this, group, answer, result](const failure* why) mutable {
    let_go(group, result.removed);
    if (why)
      answer.deliver(to_error(*why));
    else
      answer.deliver(result);
  };
  append(entry_kind::redrive, static_cast<std::uint32_t>(letters.size()),
         shared_bytes{encode(record)}, std::move(who));
}

caf::result<redrive_result>
partition_leader_state::purge(const std::string& group,
                              const std::vector<message_offset>& offsets) {
  if (auto why = refusal())
    return to_error(*why);
  if (auto why = no_group(group))
    return to_error(*why);
  redrive_result result;
  const redrive_record record{group, take_free(group, offsets, result), {}};
  if (record.dead_letters.empty())
    return result;
  auto promise = self->make_response_promise<redrive_result>();
  waiting who;
  who.then = [this, group, asked = record.dead_letters, promise,
              result](const failure* why) mutable {
    let_go(group, asked);
    if (why)
      promise.deliver(to_error(*why));
    else
      promise.deliver(redrive_result{last_removed, {}, {}, result.left});
  };
  append(entry_kind::redrive, 0, shared_bytes{encode(record)}, std::move(who));
  return promise;
}

} // namespace waybill
