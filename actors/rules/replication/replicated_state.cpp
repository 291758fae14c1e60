// How each kind of entry changes the replicated state.
#include "actors/rules/replication/replicated_state.hpp"

#include "actors/rules/delivery/groups_compaction.hpp"
#include "actors/rules/delivery/offset_ranges.hpp"
#include "actors/rules/delivery/partition_history.hpp"
#include "actors/rules/delivery/transaction_table.hpp"
#include "actors/rules/delivery/trash_list.hpp"
#include "storage/model/assert.hpp"
#include "storage/model/compression.hpp"
#include "storage/model/entry_header.hpp"
#include "storage/model/pieces.hpp"
#include "storage/model/records_codec.hpp"
#include "storage/model/transaction_entries.hpp"

#include <algorithm>
#include <cmath>

namespace waybill {

namespace {

/// Each so many request keys make checkpoints rarer by one interval: a key weighs 80 bytes in each.
constexpr std::size_t keys_of_an_interval = 10'000;
/// Likewise groups, of which dormant ones can be many, and the names of transactions.
constexpr std::size_t groups_of_an_interval = 2'500;

/// What our own log holds was checked before it was written, and by its hash when it came or was
/// read.
template <class T>
T must(result<T> value) {
  WAYBILL_ASSERT(value);
  return *std::move(value);
}

/// The dead letters of a record that the groups hold from now on: `buried` is what
/// `groups_state::apply` answered, in the order of the record.
letter_changes letters_buried(partition_id partition, const delivery_record& record,
                              const std::vector<std::pair<std::string, message_offset>>& buried) {
  letter_changes letters;
  auto next = buried.begin();
  for (const auto& changes : record.groups)
    for (const auto& dead : changes.dead) {
      if (next == buried.end() || next->first != changes.group || next->second != dead.offset)
        continue; // its message was settled before
      letters.emplace_back(dead_letter_put{partition, changes.group, dead});
      ++next;
    }
  return letters;
}

letter_changes letters_removed(partition_id partition, const std::string& group,
                               const std::vector<message_offset>& removed,
                               const discard_terms& terms = {}) {
  letter_changes letters;
  for (const auto offset : removed)
    letters.emplace_back(dead_letter_removed{partition, group, offset, terms.until != wall_time{}});
  return letters;
}

dead_letter_put letter_restored(partition_id partition, const std::string& group,
                                message_offset offset) {
  dead_letter_put restored{partition, group, {}, true};
  restored.letter.offset = offset;
  return restored;
}

offset_ranges joined(offset_ranges some, const offset_ranges& more) {
  if (more.empty())
    return some;
  some.insert(some.end(), more.begin(), more.end());
  return to_set(std::move(some));
}

/// Gives each item its share of the bytes that only the trash keeps in the log.
void estimate_pinned(trash_snapshot& trash, const offset_ranges& pinned, const retention& marks) {
  double sum = 0;
  for (auto& each : trash.items) {
    each.pinned_bytes = marks.bytes_of(common(each.messages, pinned));
    sum += static_cast<double>(each.pinned_bytes);
  }
  const auto all = static_cast<double>(marks.bytes_of(pinned));
  for (auto& each : trash.items)
    if (each.pinned_bytes > 0)
      each.pinned_bytes = static_cast<std::uint64_t>(
          std::ceil(static_cast<double>(each.pinned_bytes) * std::min(1.0, all / sum)));
}

} // namespace

std::uint64_t held_by(const checkpoint& of) {
  auto held = carried_by(of.state.compaction.pieces).count;
  for (const auto& range : of.needed)
    held += range.end.value - range.first.value;
  for (const auto& group : of.state.groups)
    held += group.dead_letters.size();
  return held;
}

replicated_state::replicated_state(const limits& bounds, const partition_snapshot& from,
                                   milliseconds now)
    : bounds_{bounds.partitions}, groups_{bounds.delivery, from}, senders_{bounds.producers, from},
      requests_{bounds.producers, from}, sequences_{bounds.producers, from}, keeper_{from},
      growth_{from.growth}, at_{from.at}, next_offset_{from.next_offset},
      dropped_below_{from.dropped_below}, last_stamp_{from.last_stamp}, confirmed_{from.confirmed},
      has_sums_{from.has_sums}, epochs_{from.epochs}, checkpointed_at_{now} {}

/// What an epoch wrote is named by epoch and index alone, also when its hash was dropped.
void replicated_state::note_epoch(const entry& e) {
  if (e.written <= at_.written)
    return;
  if (epochs_.size() == epochs_max)
    epochs_.erase(epochs_.begin());
  // An older leader's entry has no body. Some checkpoints have passed it without keeping a mark.
  const bool is_marked = e.kind == entry_kind::epoch_start && !e.body.view().empty();
  epochs_.push_back({e.written, e.index, e.first_offset, is_marked ? e.hash.low : 0});
}

/// Whoever began from a checkpoint knows the last stamp before it, and so marks the same entries.
std::optional<books_mark> replicated_state::mark_before(const entry& e) const {
  const auto window = [](wall_time stamp) { return stamp.time_since_epoch() / mark_interval; };
  if (window(e.stamped) == window(last_stamp_))
    return std::nullopt;
  books_mark mark{at_,
                  {{{},
                    digest_of({confirmed_.count, has_sums_ ? confirmed_.sum : 0, next_offset_.value,
                               groups_.group_count()})}}};
  // Without transactions the digest is that of a release that has none.
  if (const auto& counts = groups_.transactions().counts(); counts.prepared.count > 0)
    mark.parts.front().digest =
        digest_of({mark.parts.front().digest, counts.prepared.count, counts.prepared.sum,
                   counts.committed.count, counts.committed.sum, counts.rolled_back.count,
                   counts.rolled_back.sum, counts.expired.count, counts.expired.sum});
  if (const auto trash = groups_.trash().digest(); trash != 0)
    mark.parts.front().digest = digest_of({mark.parts.front().digest, trash});
  if (const auto& compacted = groups_.compaction(); compacted.covered.count > 0)
    mark.parts.front().digest =
        digest_of({mark.parts.front().digest, compacted.covered.sum, compacted.pieces.size(),
                   compacted.removed.superseded.sum, compacted.removed.tombstones.sum,
                   compacted.removed.invisible.sum, compacted.released.sum});
  if (const auto& history = groups_.history(); history.from())
    mark.parts.front().digest =
        digest_of({mark.parts.front().digest, history.from()->value, history.purged().count()});
  for (const auto& each : growth_.splits)
    mark.parts.front().digest = digest_of({mark.parts.front().digest, each.count, each.end.value});
  const auto groups = groups_.digests(has_sums_);
  mark.parts.insert(mark.parts.end(), groups.begin(), groups.end());
  return mark;
}

applied_entry replicated_state::apply(const entry& e, const own_entry& known,
                                      groups_listener* listener) {
  WAYBILL_ASSERT(e.index.value == at_.index.value + 1 && e.previous == at_.hash);
  applied_entry result;
  result.mark = mark_before(e);
  note_epoch(e);
  groups_.pass_time(e.stamped);
  requests_.pass_time(e.stamped);
  sequences_.pass_time(e.stamped);
  switch (e.kind) {
  case entry_kind::epoch_start:
    break;
  case entry_kind::messages:
  case entry_kind::prepared:
    apply_messages(e, known, listener, result);
    break;
  case entry_kind::decision:
    apply_decision(e, listener, result);
    break;
  case entry_kind::delivery:
    apply_delivery(e, listener, result);
    break;
  case entry_kind::group:
    apply_group(e, listener, result);
    break;
  case entry_kind::producer:
    apply_opening(e);
    break;
  case entry_kind::redrive:
    apply_redrive(e, result);
    break;
  case entry_kind::retention:
    apply_retention(e, listener, result);
    break;
  case entry_kind::transfer:
    apply_transfer(e, result);
    break;
  case entry_kind::growth:
    apply_growth(e);
    break;
  case entry_kind::piece:
    result.has_compacted = groups_.apply_piece(must(decode_piece_header(e.body.view())), e);
    break;
  case entry_kind::history:
    break; // for people alone
  }
  if (e.message_count == 0)
    groups_.release_pieces();
  for (auto& each : growth_.splits)
    if (e.stamped < each.grace_until)
      each.end = offsets_of(e).end;
  at_ = position_of(e);
  next_offset_ = offsets_of(e).end;
  last_stamp_ = e.stamped;
  confirmed_ += tally_of(offsets_of(e));
  bytes_since_checkpoint_ += entry_header_bytes + e.body.size();
  return result;
}

void replicated_state::apply_messages(const entry& e, const own_entry& known,
                                      groups_listener* listener, applied_entry& into) {
  thread_local publish_body body; // only for the memory of its names
  const auto read = read_publish_body(e.body.view(), body);
  WAYBILL_ASSERT(read);
  if (e.message_count > 0)
    keeper_.arrived(e, highest_time_of(body));
  if (const auto key = request_key_in(body.producer))
    requests_.apply({*key, body.number.value, e.stamped, position_of(e), e.first_offset});
  else if (const auto id = kafka_producer_in(body.producer))
    sequences_.apply(
        {*id, body.opened, body.number, e.message_count, body.sent.value_or(hash128{})}, e);
  else if (body.producer != request_producer && body.producer != kafka_producer &&
           !body.producer.starts_with(anchor_producer))
    senders_.apply({body.producer, body.opened, body.number, body.previous,
                    known.batch_hash ? *known.batch_hash : hash_as_sent(body)},
                   position_of(e), e.first_offset, e.message_count, e.stamped);
  groups_.apply_messages(offsets_of(e), std::nullopt);
  into.batch = e.body.slice(body.batch);
  if (e.kind == entry_kind::prepared && is_part_producer(body.producer)) {
    groups_.apply_part(body, e, listener);
  } else if (e.kind == entry_kind::prepared) { // such a batch has no times
    groups_.apply_prepared(e.first_offset,
                           must(transactions_of(must(plain_batch(into.batch)).view())),
                           {{}, body.user, position_of(e), e.stamped});
    if (body.producer == anchor_producer)
      groups_.apply_anchor(e);
    return;
  }
  if (known.batch_hash && known.timed == 0)
    return; // its session has counted them: it need not be read again
  const auto plain = must(plain_batch(into.batch));
  const auto times = must(times_of(plain.view(), e.first_offset, e.stamped));
  if (times.empty())
    return;
  groups_.apply_times(times, listener);
  if (!waits_)
    return;
  for (const auto& [offset, each] : times)
    if (each.not_before != wall_time{})
      waits_->add(offset, each.not_before - e.stamped);
  waits_->tidy(groups_.timed());
}

void replicated_state::apply_retention(const entry& e, groups_listener* listener,
                                       applied_entry& into) {
  const auto& record =
      into.record.emplace<retention_record>(must(decode_retention_record(e.body.view())));
  into.unread = groups_.unread_below(std::min(record.dropped_below, next_offset_));
  if (record.history == history_action::cut ||
      (record.dropped_below > dropped_below_ && record.discard.cause != discard_cause::retention))
    hurry_checkpoint();
  dropped_below_ = std::max(dropped_below_, std::min(record.dropped_below, next_offset_));
  const auto expired_before = groups_.transactions().counts().expired.count;
  groups_.apply(record, listener);
  into.expired_transactions = groups_.transactions().counts().expired.count - expired_before;
}

void replicated_state::apply_decision(const entry& e, groups_listener* listener,
                                      applied_entry& into) {
  const auto& done = into.record.emplace<decision_record>(
      groups_.apply(must(decode_decision_record(e.body.view())), e, listener));
  for (const auto& each : done.pages) {
    if (each.action != page_action::store)
      continue;
    dead_letter_put page{e.partition, std::string{rollback_pages_group}, {}};
    page.letter.offset = each.end;
    page.letter.message = encode(decision_record{.rolled_back = each.rolled_back});
    into.pages.emplace_back(std::move(page));
  }
}

void replicated_state::apply_opening(const entry& e) {
  const auto record = must(decode_producer_record(e.body.view()));
  if (const auto key = request_key_in(record.producer))
    requests_.apply({*key, record.instance, e.stamped});
  else if (record.producer == kafka_producer)
    sequences_.keep_newest(record.instance);
  else
    senders_.apply(record, e.stamped, growth_.count());
}

void replicated_state::apply_growth(const entry& e) {
  auto record = must(decode_growth_record(e.body.view()));
  if (record.parent)
    growth_.parent = record.parent;
  if (record.counts.empty() || record.counts.back() <= growth_.count())
    return;
  growth_.counts = std::move(record.counts);
  if (!record.parent)
    growth_.splits.push_back({growth_.count(), e.first_offset, e.stamped + record.grace});
}

std::uint64_t replicated_state::producer_bytes() const {
  constexpr std::uint64_t per_producer = 1'200, per_key = 250;
  return (sequences_.count() + senders_.count() + transaction_names()) * per_producer +
         requests_.count() * per_key;
}

std::size_t replicated_state::transaction_names() const {
  const auto& home = groups_.transactions().home();
  return home.producers().rows().size() + home.keys().rows().size();
}

milliseconds replicated_state::longest_wait() {
  if (!waits_) {
    waits_.emplace();
    for (const auto& [offset, each] : groups_.timed())
      if (each.not_before != wall_time{})
        waits_->add(offset, keeper_.age_at(each.not_before, offset));
  }
  return waits_->longest(groups_.timed());
}

void replicated_state::apply_delivery(const entry& e, groups_listener* listener,
                                      applied_entry& into) {
  const auto& record =
      into.record.emplace<delivery_record>(must(decode_delivery_record(e.body.view())));
  into.letters = letters_buried(e.partition, record, groups_.apply(record, listener));
}

/// A group that goes takes its dead letters along: one that comes later under its name has none.
void replicated_state::apply_group(const entry& e, groups_listener* listener, applied_entry& into) {
  const auto& record = into.record.emplace<group_record>(must(decode_group_record(e.body.view())));
  if (record.action == group_action::remove) {
    into.letters = letters_removed(e.partition, record.group, groups_.dead_letters_of(record.group),
                                   record.discard);
    into.unread = groups_.unread_below(record.group, next_offset_);
    if (const auto* const transfers = groups_.transfers_of(record.group))
      into.transfers = *transfers;
  }
  if (record.action == group_action::create && groups_.group_count() == 0 &&
      record.discard.cause == discard_cause::none)
    into.unread = groups_.unread_below(std::min(record.start, next_offset_));
  if (record.action == group_action::purge_backlog)
    into.unread = groups_.group_count() == 0 ? groups_.unread_below(record.start)
                                             : groups_.unclaimed_below(record.start);
  if (record.action == group_action::seek || record.action == group_action::purge ||
      !record.unfetched.empty())
    into.before_seek = groups_.counts_of(record.group);
  const bool restores = record.action == group_action::restore;
  const auto held =
      restores ? groups_.dead_letters_of(record.group) : std::vector<message_offset>{};
  groups_.apply(record, listener);
  if (restores)
    for (const auto offset : groups_.dead_letters_of(record.group))
      if (!std::ranges::binary_search(held, offset))
        into.letters.emplace_back(letter_restored(e.partition, record.group, offset));
  if (record.action == group_action::release &&
      (record.exit == trash_exit::evicted || record.exit == trash_exit::emptied))
    hurry_checkpoint();
  if (record.scope == purge_scope::topic && record.discard.until == wall_time{})
    hurry_checkpoint();
}

void replicated_state::apply_redrive(const entry& e, applied_entry& into) {
  auto record = must(decode_redrive_record(e.body.view()));
  into.letters = letters_removed(e.partition, record.group, groups_.apply(record), record.discard);
  if (e.message_count == 0)
    return;
  groups_.apply_messages(offsets_of(e), record.group);
  keeper_.arrived(e);
  into.batch = shared_bytes{std::move(record.batch)};
}

void replicated_state::apply_transfer(const entry& e, applied_entry& into) {
  const auto& record =
      into.record.emplace<transfer_record>(must(decode_transfer_record(e.body.view())));
  if (const auto* const transfers = groups_.transfers_of(record.group))
    if (const auto found = transfers->find(record.begun); found != transfers->end())
      into.transfers.insert(*found);
  into.letters = letters_removed(e.partition, record.group, groups_.apply(record, e.index));
}

partition_snapshot replicated_state::snapshot() const {
  partition_snapshot state;
  state.at = at_;
  state.next_offset = next_offset_;
  state.last_stamp = last_stamp_;
  state.confirmed = confirmed_;
  state.has_sums = has_sums_;
  state.epochs = epochs_;
  state.growth = growth_;
  groups_.snapshot(state);
  senders_.snapshot(state);
  requests_.snapshot(state);
  sequences_.snapshot(state);
  state.dropped_below = dropped_below_;
  keeper_.snapshot(state);
  return state;
}

std::optional<milliseconds> replicated_state::next_checkpoint() const {
  if (bytes_since_checkpoint_ == 0)
    return std::nullopt;
  if (bytes_since_checkpoint_ >= bounds_.checkpoint_bytes)
    return checkpointed_at_;
  const auto intervals = static_cast<milliseconds::rep>(
      1 + requests_.count() / keys_of_an_interval +
      (groups_.group_count() + transaction_names()) / groups_of_an_interval);
  return checkpointed_at_ + bounds_.checkpoint_interval * intervals;
}

std::optional<milliseconds> replicated_state::next_checkpoint_on_full_disk() const {
  const auto due = next_checkpoint();
  return due ? std::optional{std::min(*due, checkpointed_at_ + full_disk_interval)} : std::nullopt;
}

checkpoint replicated_state::make_checkpoint(milliseconds now) {
  const auto firm = joined(groups_.owed_or_promised(), groups_.pinned_rollbacks());
  const auto pinned = without(groups_.trash().messages(), firm);
  const auto history = without(without(groups_.history().ranges(next_offset_), firm), pinned);
  const auto needed = joined(joined(firm, pinned), history);
  keeper_.trim(needed.empty() ? next_offset_ : needed.front().first);
  checkpointed_at_ = now;
  bytes_since_checkpoint_ = 0;
  checkpoint made{snapshot(), without(needed, offsets_in_pieces(groups_.compaction()))};
  estimate_pinned(made.state.trash, pinned, keeper_);
  made.state.space = {history, pinned,
                      without(groups_.deleted_in({message_offset{}, next_offset_}), needed)};
  return made;
}

} // namespace waybill
