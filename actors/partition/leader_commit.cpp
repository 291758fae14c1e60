// A leader's log: what is appended, what is committed, what that changes, and the checkpoints of
// it.
#include "actors/partition/partition_leader_state.hpp"
#include "actors/rules/delivery/gathering.hpp"
#include "storage/model/assert.hpp"

namespace waybill {

namespace {

constexpr milliseconds tell_commit_after{50}; ///< to followers, if nothing else takes it along

} // namespace

log_index partition_leader_state::append(entry_kind kind, std::uint32_t messages, shared_bytes body,
                                         waiting who) {
  const auto now = std::max(now_of(*self).wall, state->groups().latest());
  const auto e = log->append(kind, messages, std::move(body), now);
  commits->appended(position_of(e));
  if (seen)
    seen->appended(e);
  if (figures)
    figures->tally.appended(std::chrono::steady_clock::now());
  waits.emplace(e.index, std::move(who));
  gauges->requests.rose(waits.size());
  pending_rose(entry_header_bytes + e.body.size());
  const auto index = e.index;
  self->request(writer, caf::infinite, atom::append_v, entries{e})
      .then([this](log_index last) { stored(last); },
            // After a failed sync nobody knows what is on the disk: never try again, let go.
            [this](const caf::error& why) { step_down(to_failure(why)); });
  replicate(); // the followers write it at the same time
  return index;
}

void partition_leader_state::stored(log_index up_to) {
  if (now_is == phase::ended)
    return;
  const bool moved = commits->stored(up_to);
  if (figures)
    figures->tally.stored(up_to, std::chrono::steady_clock::now());
  if (seen)
    seen->stored_here(up_to, now_of(*self));
  if (args.confirms == durability::local)
    answer_local(up_to);
  if (moved)
    committed();
}

void partition_leader_state::committed() {
  if (now_is == phase::recovering)
    replay();
  else if (now_is != phase::ended)
    commit();
}

/// From where the last sync ended: a repeat that came since was answered at once.
void partition_leader_state::answer_local(log_index up_to) {
  for (const auto& e : log->kept_from(log_index{local_answered.value + 1})) {
    if (e.index > up_to)
      break;
    auto& who = waits.at(e.index);
    answer_publishers(e, who);
    who.publishers.clear();
    who.is_answered = true;
  }
  local_answered = std::max(local_answered, up_to);
  send_answers();
}

void partition_leader_state::commit() {
  if (!followers.empty())
    followers_are_due(now_of(*self).steady + tell_commit_after);
  if (figures)
    figures->tally.committed(commits->committed(), std::chrono::steady_clock::now());
  if (seen)
    seen->committed(commits->committed(), now_of(*self));
  while (const auto e = log->take(commits->committed())) {
    const auto found = waits.extract(e->index);
    WAYBILL_ASSERT(found);
    apply(*e, found.mapped());
  }
  turn();
}

/// The first one sent the batch, the others repeat it.
void partition_leader_state::answer_publishers(const entry& e, const waiting& who) {
  bool repeated = false;
  for (const auto& [publisher, question] : who.publishers) {
    answer(publisher, {question, {ec::none, {}}, e.first_offset, position_of(e), repeated});
    repeated = true;
  }
}

void partition_leader_state::apply(const entry& e, const waiting& who) {
  auto what = state->apply(e, who.known, now_of(*self));
  if (what.mark)
    marks.add(*std::move(what.mark));
  store_letters(std::move(what.letters));
  switch (e.kind) {
  case entry_kind::epoch_start:
    break;
  case entry_kind::messages:
  case entry_kind::redrive:
    applied_messages(e, std::move(what.batch), who);
    break;
  case entry_kind::delivery:
    applied_delivery(std::get<delivery_record>(what.record), who.known.proposal);
    break;
  case entry_kind::group:
    applied_group(std::get<group_record>(what.record), what);
    break;
  case entry_kind::producer:
    gauges->producers.rose(state->senders().count_asked_for());
    break;
  case entry_kind::retention:
    applied_retention(std::get<retention_record>(what.record));
    break;
  case entry_kind::transfer:
    applied_transfer(std::get<transfer_record>(what.record), what.transfers);
    break;
  case entry_kind::history:
    break;
  }
  if (who.then)
    who.then(nullptr);
}

/// Before anybody hears of the entry: who asks the store for letters afterwards finds them so.
void partition_leader_state::store_letters(letter_changes letters) {
  last_removed.clear();
  if (letters.empty())
    return;
  for (const auto& each : letters)
    if (const auto* const removed = std::get_if<dead_letter_removed>(&each))
      last_removed.push_back(removed->offset);
  count_buried(letters);
  tell_listeners(letters);
  self->send(writer, atom::letters_v, std::move(letters));
}

void partition_leader_state::applied_messages(const entry& e, shared_bytes batch,
                                              const waiting& who) {
  if (e.message_count == 0)
    return; // dead letters were purged
  if (figures)
    figures->tally.published(e, e.kind == entry_kind::messages);
  timed_appended -= who.known.timed;
  gauges->timed.rose(state->groups().timed_count());
  const auto cached = std::make_shared<cached_entry>();
  cached->content = e;
  cached->batch = std::move(batch);
  args.node->cache.put(cached);
  answer_publishers(e, who);
}

void partition_leader_state::applied_delivery(const delivery_record& record, proposal_number own) {
  for (const auto& changes : record.groups)
    group_rose(changes.group);
  count_settled(record);
  if (own == proposal_number{})
    return;
  --proposals_waiting;
  const auto [first, last] = settles.equal_range(own);
  for (auto each = first; each != last; ++each)
    settled[each->second.receiver].push_back(std::move(each->second.outcome));
  settles.erase(first, last);
}

void partition_leader_state::applied_group(const group_record& record, const applied_entry& what) {
  if (record.action == group_action::remove) {
    gauges_of_groups.erase(record.group);
    if (filling) // what its consumers settled must not reach a later group of the same name
      std::erase_if(filling->record.groups,
                    [&](const auto& changes) { return changes.group == record.group; });
  }
  if (record.action == group_action::seek || record.action == group_action::purge)
    applied_seek(record, what.before_seek);
  if (record.action == group_action::let_go)
    letting_go = false;
  if (record.action != group_action::update && record.action != group_action::let_go &&
      record.action != group_action::remove)
    warn(record.group, state->keeper().warned_below());
  gauges->groups.look(state->groups().group_count());
  for (const auto& [begun, each] : what.transfers)
    transfer_gone(record.group, begun, each);
}

/// What was under way for messages before the place is over: nothing of it may reach a message that
/// a later seek opens again. For what a purge takes nothing is.
void partition_leader_state::applied_seek(const group_record& record,
                                          const std::optional<group_counts>& before) {
  last_seek.reset();
  if (!before)
    return; // the group was removed meanwhile
  const auto after = *state->groups().counts_of(record.group);
  const auto skipped = (after.skipped - before->skipped).count;
  last_seek = {record.start, skipped, (after.reopened - before->reopened).count,
               skipped > 0 ? record.kept_until : wall_time{}};
  if (!filling)
    return;
  for (auto& changes : filling->record.groups) {
    if (changes.group == record.group)
      forget_below(changes, record.start);
  }
}

void partition_leader_state::checkpoint_if_due() {
  const auto due = state->next_checkpoint();
  if (due && *due <= now_of(*self).steady && !checkpointing && now_is == phase::leading)
    checkpoint();
}

void partition_leader_state::checkpoint() {
  look_at_gauges();
  checkpointing = true;
  const checkpoint_ptr what =
      std::make_shared<const struct checkpoint>(state->make_checkpoint(now_of(*self).steady));
  self->request(writer, caf::infinite, atom::checkpoint_v, args.partition, what)
      .then(
          [this](done) {
            checkpointing = false;
            turn();
          },
          [this](const caf::error& why) {
            checkpointing = false;
            if (to_failure(why).code != ec::disk_full)
              return step_down(to_failure(why));
            turn(); // the old one stands: nothing is dropped, that is all
          });
}

void partition_leader_state::arm_tick() {
  auto next = state->groups().next_tick();
  // While one is being written, or the end is near, something else makes it look again.
  if (const auto due = state->next_checkpoint();
      due && !checkpointing && now_is == phase::leading && (!next || *due < *next))
    next = due;
  if (gauges_due)
    next = next ? std::min(*next, *gauges_due) : *gauges_due;
  if (const auto look = next_look_at_retention(); look && (!next || *look < *next))
    next = look;
  if (const auto due = next_let_go(); due && (!next || *due < *next))
    next = due;
  if (followers_due && (!next || *followers_due < *next))
    next = followers_due;
  if (figures && figures->due && (!next || *figures->due < *next))
    next = figures->due;
  if (const auto write = next_history(); write && (!next || *write < *next))
    next = write;
  if (!next || (tick_armed && *tick_armed <= *next))
    return;
  tick_armed = next;
  const auto now = now_of(*self).steady;
  self->delayed_send(self, std::max(milliseconds{0}, *next - now), atom::tick_v);
}

void partition_leader_state::tick() {
  tick_armed.reset();
  look_at_followers();
  if (now_is == phase::recovering)
    arm_tick();
  if (now_is != phase::leading && now_is != phase::stopping)
    return;
  if (gauges_due && *gauges_due <= now_of(*self).steady)
    look_at_gauges();
  turn();
}

} // namespace waybill
