#include "witness.hpp"

#include "actors/rules/delivery/transfers.hpp"
#include "length_oracle.hpp"
#include "scene.hpp"
#include "storage/model/entry_cache.hpp"
#include "storage/model/records_codec.hpp"
#include "storage/model/request_names.hpp"

#include <algorithm>

namespace waybill::simulation {

namespace {

/// For what else a redelivery waits for: a commit, a consumer's credit.
constexpr milliseconds delivery_slack{600};
/// Each one is committed first, and a consumer may take one message at a time, new ones between.
constexpr milliseconds redelivery_takes{100};
/// A new leader begins with the oldest that nobody has settled: others may go out before it.
constexpr milliseconds turn_of_another{30};

} // namespace

witness::witness(scene& s)
    : scene_{s}, log_{s}, filters_{s.seen}, transactions_{s.seen}, trash_{s} {}

// ---- Replication --------------------------------------------------------------------------------

void witness::leader_applies(const host& at, epoch leading, const entry& e) {
  if (log_.take_back(at, e.index))
    read_again();
  if (log_.leader_applies(at, leading, e))
    read(e);
}

void witness::follower_applies(const entry& e) {
  if (log_.follower_applies(e))
    read(e);
}

void witness::keeps_books(const replicated_state& state) {
  const auto& groups = state.groups();
  auto digests = groups.digests(true);
  for (const auto& each : digests) {
    const auto c = *groups.counts_of(each.group);
    const auto settled =
        c.acked + c.dead + c.for_others + c.skipped + c.dropped_unread + c.filtered + c.rolled_back;
    demand((c.arrived + c.reopened).count ==
               settled.count + groups.unread_below(each.group, state.next_offset()),
           "the books of a group do not balance");
  }
  check_closed(state);
  transactions_.check_counts(groups.transactions(), state.at().index);
  trash_.keeping().check_replica(state);
  log_.keeps_books(state.at().index, std::move(digests));
}

void witness::forced(const host& at) {
  log_.forced(at);
  read_again();
}

/// What is known of messages and groups is made anew from the entries that are left.
void witness::read_again() {
  messages_.clear();
  texts_.clear();
  groups_.clear();
  filters_ = filter_oracle{scene_.seen};
  transactions_.forget_log();
  trash_.forget_log();
  last_change_ = {};
  closings_.clear();
  replicated_state state{scene_.bounds, {}, {}};
  for (const auto& each : log_.entries()) {
    const auto& e = each.what;
    read(e);
    const auto changes = state.apply(e, {}, nullptr);
    const auto* const record = std::get_if<group_record>(&changes.record);
    if (!record)
      continue;
    group_changed(*record, state, e.index);
    if (const auto found = groups_.find(record->group); found != groups_.end())
      found->second.may_be_settled.unite(ever_acked_[record->group]);
  }
}

// ---- The log ------------------------------------------------------------------------------------

void witness::read(const entry& e) {
  demand(!is_closed() || e.message_count == 0, "a message is in the log behind its closing");
  read_body(e);
  transactions_.end_entry();
  trash_.read(e, texts_);
}

void witness::read_body(const entry& e) {
  switch (e.kind) {
  case entry_kind::group:
    return read_group(e);
  case entry_kind::messages:
  case entry_kind::prepared:
    return read_messages(e);
  case entry_kind::decision:
    return read_decision(e);
  case entry_kind::delivery:
    return read_delivery(e);
  case entry_kind::redrive:
    return read_redrive(e);
  case entry_kind::transfer:
    return read_transfer(e);
  case entry_kind::retention: {
    const auto record = decode_retention_record(e.body.view());
    transactions_.read(e, *record);
    for (auto& [name, each] : groups_) {
      each.may_be_settled.add({{}, record->dropped_below});
      for (auto& [until, some] : each.comes_back)
        some.remove({{}, record->dropped_below});
      each.out.erase(each.out.begin(), each.out.lower_bound(record->dropped_below));
    }
    return;
  }
  default:
    return;
  }
}

void witness::read_messages(const entry& e) {
  const auto body = decode_publish_body(e.body.view());
  const auto batch = read_batch(body->batch);
  filters_.read(e, *batch);
  if (e.kind == entry_kind::prepared)
    transactions_.read(e, *batch);
  if (is_transfer_producer(body->producer)) {
    std::vector<std::string> texts;
    for (const auto& each : *batch)
      texts.emplace_back(each.body);
    return scene_.source->eyes.arrives(e, body->opened, texts);
  }
  auto offset = e.first_offset;
  for (const auto& each : *batch) {
    const std::string text{each.body};
    demand(sent_.contains(text), "a message is in the log that nobody sent");
    demand(body->producer == request_producer || messages_.emplace(text, offset).second,
           "a message is in the log twice");
    texts_[offset] = text;
    offset = after(offset);
  }
}

void witness::read_delivery(const entry& e) {
  const auto record = decode_delivery_record(e.body.view());
  check_overflow(scene_, *record);
  for (const auto& changes : record->groups) {
    filters_.read(changes);
    for (const auto& each : changes.dead)
      transactions_.check_released(each.offset, e.index);
    const auto found = groups_.find(changes.group);
    if (found == groups_.end())
      continue; // it was deleted meanwhile
    read_changes(changes, found->second, e.written);
  }
}

void witness::read_changes(const group_changes& changes, group& g, epoch written) {
  for (const auto& range : changes.acked) {
    demand(g.may_be_settled.outside(range).empty(),
           "a message is acknowledged that no consumer acknowledged");
    g.out.erase(g.out.lower_bound(range.first), g.out.lower_bound(range.end));
  }
  for (const auto& range : changes.filtered) // the oracle of filters has checked them
    g.settle_unseen(range, g.filtered);
  for (const auto& each : changes.dead) {
    const auto message = read_message(each.message);
    demand(message && texts_.contains(each.offset) && message->body == texts_.at(each.offset),
           "a dead letter does not carry its message");
    demand(each.attempts <= std::max(g.attempts_max, 1u),
           "a dead letter has more attempts than its policy allows");
    if (each.why == failed_because::overflow)
      check_dropped(g, each.offset, written);
    g.may_be_settled.add(just(each.offset));
    g.out.erase(each.offset);
  }
  for (const auto& each : changes.failed) {
    const bool is_last = each.attempt == g.attempts_max;
    demand(each.attempt < g.attempts_max || (is_last && scene_.was_disk_full),
           "a message shall go out again that has no attempt left");
    scene_.seen.saw("burial postponed", is_last ? 1 : 0);
    g.failed[each.offset] = std::max(g.failed[each.offset], each.attempt);
  }
  for (const auto& each : changes.started) {
    demand(each.attempt <= g.attempts_max, "an attempt begins that the policy does not allow");
    g.started.emplace(each.offset, written, each.attempt);
  }
}

/// The messages come again, for that group alone.
void witness::read_redrive(const entry& e) {
  const auto record = decode_redrive_record(e.body.view());
  const offset_range added = offsets_of(e);
  for (auto& [name, each] : groups_)
    if (name != record->group)
      each.may_be_settled.add(added);
  if (added.first == added.end)
    return;
  const auto batch = read_batch(record->batch);
  filters_.read(e, *batch);
  const bool is_restore = record->dead_letters.empty(); // the oracle of the trash checks these
  demand(is_restore || batch->size() == record->dead_letters.size(),
         "a redrive has other messages than letters");
  auto offset = added.first;
  auto letter = record->dead_letters.begin();
  for (const auto& each : *batch) {
    demand(is_restore || each.body == texts_.at(*letter++),
           "a dead letter comes back as another message");
    texts_[offset] = std::string{each.body};
    offset = after(offset);
  }
}

// ---- Producers ----------------------------------------------------------------------------------

void witness::confirmed(const std::string& message, message_offset at, const log_position& entry) {
  const auto found = messages_.find(message);
  demand(found != messages_.end(), "a message is confirmed that is not committed");
  demand(found->second == at && position_of(log_.at(entry.index)) == entry,
         "a receipt names another place");
  receipts_.insert(message);
}

// ---- Groups -------------------------------------------------------------------------------------

void witness::consumer_acks(const std::string& group, offset_range what) {
  ever_acked_[group].add(what);
  if (const auto found = groups_.find(group); found != groups_.end())
    found->second.may_be_settled.add(what);
}

void witness::gives_back(const std::string& group, consumer_id who, const offset_range& what) {
  if (const auto found = groups_.find(group); found != groups_.end())
    std::erase_if(found->second.seen, [&](const auto& each) {
      return each.second.to == who && what.first <= each.first && each.first < what.end;
    });
}

log_index witness::group_since(const std::string& group) const {
  const auto found = groups_.find(group);
  return found == groups_.end() ? log_index{} : found->second.created;
}

void witness::ack_answered(const std::string& group, log_index since, message_offset what,
                           epoch leading, log_index by) {
  if (since == log_index{} || since != group_since(group) || leading < scene_.record.forced)
    return;
  auto& g = groups_.at(group);
  const bool is_open_again = std::ranges::any_of(
      g.seeks, [&](const auto& seek) { return seek.first > by && seek.second <= what; });
  if (!is_open_again)
    g.answered.emplace(what, answered_ack{leading, by});
}

void witness::group_changed(const group_record& what, const replicated_state& after, log_index at) {
  if (at <= last_change_)
    return; // a new leader reads it again
  last_change_ = at;
  if (what.action == group_action::remove) {
    groups_.erase(what.group);
    return;
  }
  if (what.action == group_action::release)
    return released(what);
  const bool restores =
      what.action == group_action::restore && after.groups().has_group(what.group);
  if (what.action != group_action::create && !restores && !groups_.contains(what.group))
    return;
  auto& g = groups_[what.group];
  const auto state = after.snapshot();
  const auto now = std::ranges::find(state.groups, what.group, &group_snapshot::group);
  if (what.action == group_action::let_go)
    g.comes_back.erase(g.comes_back.begin(), g.comes_back.upper_bound(what.kept_until));
  if (what.action == group_action::purge)
    for (const auto& range : what.purged) {
      g.may_be_settled.add(range);
      g.out.erase(g.out.lower_bound(range.first), g.out.lower_bound(range.end));
      for (auto& [until, some] : g.comes_back)
        some.remove(range);
    }
  if (what.action == group_action::seek) {
    sought(what, *now, g);
    g.may_be_settled.add({{}, what.start});
    return opened_again(g, what.start, at, state.next_offset);
  }
  if (restores) {
    g.comes_back.clear();
    opened_again(g, what.purged.empty() ? what.start : what.purged.front().first, at,
                 state.next_offset);
  }
  g.attempts_max = std::max(g.attempts_max, what.policy.attempts_max);
  if ((what.action != group_action::create && !restores) || now == state.groups.end() ||
      g.created.value > 0)
    return;
  g.created = at;
  g.may_be_settled.unite(transactions_.rolled_back());
  // What every group had settled before it came may be gone.
  g.may_be_settled.add({{}, now->floor});
  for (const auto& each : now->settled)
    g.may_be_settled.add(each);
}

void witness::delivers(epoch leading, const group_policy& policy, const std::string& group,
                       const delivery_order& what) {
  scene_.seen.saw(what.attempt == 1 ? "first delivery" : "redelivery");
  const bool is_deposed = leading < scene_.record.current;
  const auto found = groups_.find(group);
  if (found == groups_.end())
    return demand(is_deposed, "a group that has ended gets a message");
  auto& g = found->second;
  ++g.deliveries;
  if (const auto done = g.answered.find(what.offset); done != g.answered.end())
    demand(leading < done->second.leading, "an acknowledged message is delivered again");
  demand(what.attempt <= std::max(policy.attempts_max, g.attempts_max),
         "a message is delivered more often than its policy allows");
  if (const auto known = g.failed.find(what.offset); known != g.failed.end())
    demand(is_deposed || what.attempt > known->second,
           "an attempt that is recorded as failed is forgotten");
  demand(what.attempt == 1 || is_deposed ||
             g.started.contains({what.offset, leading, what.attempt}),
         "a redelivery goes out before the log tells of it");
  if (!is_deposed)
    g.out[what.offset] = {scene_.time.now(), g.deliveries, leading};
  auto& seen = g.seen[what.offset];
  if (seen.leading != leading || seen.attempt != what.attempt)
    seen = {what.consumer, leading, what.attempt, 0};
  demand(++seen.times == 1, "the same attempt is delivered twice by one leader");
  if (!policy.ordered || what.offset < g.open_again)
    return; // what a seek opens again comes behind what was under way
  const auto key = key_of(what.offset);
  auto& [in, last] = g.last_of_key[key];
  if (in == leading && key != 0)
    demand(what.offset >= last, "an ordered group gets a key out of order");
  in = leading;
  last = what.offset;
}

void witness::waits(const std::string& group, const group_policy& policy, milliseconds since) {
  const auto found = groups_.find(group);
  if (found == groups_.end())
    return;
  auto& most = found->second.out_most;
  most = std::max(most, found->second.out.size());
  const auto longest =
      policy.lease + policy.delay_max + delivery_slack + redelivery_takes * static_cast<int>(most);
  for (const auto& [offset, last] : found->second.out)
    if (const auto others = static_cast<int>(found->second.deliveries - last.before);
        scene_.time.now() > std::max(last.at, since) + longest + turn_of_another * others)
      throw broken{"message " + std::to_string(offset.value) + ", which " + group + " had at " +
                   std::to_string(last.at.count()) + " and never settled, does not go out again"};
}

std::uint64_t witness::key_of(message_offset offset) const {
  const auto found = texts_.find(offset);
  return found == texts_.end() ? 0 : 1 + hash_of(found->second).low % 5;
}

// ---- The end ------------------------------------------------------------------------------------

void witness::judge(const replicated_state& state) const {
  const auto end = state.snapshot();
  transactions_.check_states(state.groups().transactions());
  demand(end.at == position_of(log_.last()), "the log does not end where it was committed");
  for (const auto& each : end.groups) {
    offset_set settled{each.settled};
    settled.add({{}, std::min(each.floor, end.next_offset)});
    const auto& known = groups_.at(each.group).may_be_settled;
    for (const auto& range : settled.ranges())
      demand(known.outside(range).empty(),
             "a group has settled a message that nobody settled for it");
    check_unseen(each, settled);
  }
}

} // namespace waybill::simulation
