// Fills a copy from a leader's checkpoint. The copy's entries go into the journal as usual, and its
// dead letters into the small store under its own name. None of this counts while the copy's record
// says `filling`. One write replaces that record by checkpoint, dropped ranges and name. Source:
// docs/internals/replication.md.
#include "storage/store_impl.hpp"

#include "storage/model/assert.hpp"
#include "storage/model/bytes.hpp"

#include <algorithm>
#include <iterator>

namespace waybill {
namespace {

/// Time enough for a leader to cut the history, and to write a checkpoint.
constexpr std::chrono::minutes refusal_lasts{1};

/// The oldest history of the checkpoint, up to so many messages.
offset_range oldest_history(const checkpoint& of, std::uint64_t messages) {
  const auto& history = of.state.space.history;
  offset_range oldest{history.front().first, history.front().first};
  for (auto each = history.begin(); each != history.end() && messages > 0; ++each) {
    const auto taken = std::min(messages, each->end.value - each->first.value);
    oldest.end = message_offset{each->first.value + taken};
    messages -= taken;
  }
  return oldest;
}

failure no_space_for_history(partition_id partition) {
  return {ec::disk_full, "the disk has no space for the history of partition " +
                             name_of(partition) +
                             ": its replica is filled once the leader has cut that history"};
}

} // namespace

/// A little history is let through: a busy partition's checkpoint always has some.
result<void> store_impl::check_history_fits(filling& which, std::span<const entry> entries) {
  which.excess.reset();
  if (options_.is_restoring || !is_low(options_.tail_free_min)) // a restore has no leader to ask
    return {};
  auto bytes = which.bytes;
  auto messages = which.messages;
  for (const auto& e : entries) {
    bytes += entry_header_bytes + e.body.size();
    messages += e.message_count;
  }
  const auto& up_to = which.plan.up_to();
  const offset_range all{{}, up_to.state.next_offset};
  const auto history = count_within(up_to.state.space.history, all);
  const auto each_bytes = messages == 0 ? 0 : bytes / messages;
  const auto little = options_.tail_free_min / 8;
  if (history * each_bytes <= little)
    return {};
  // As much as is still to come, and a margin for what is published until the next attempt.
  const auto to_come = count_within(up_to.needed, {entries.front().first_offset, all.end});
  const auto excess = std::min(history, to_come + history / 8 + 1);
  const auto offsets = oldest_history(up_to, excess);
  which.excess = {.partition = which.index.id,
                  .offsets = offsets,
                  .history_bytes = excess * each_bytes,
                  .history_end = offsets.end};
  return no_space_for_history(which.index.id);
}

std::vector<generation_usage::share> store_impl::refused_history() const {
  std::vector<generation_usage::share> all;
  const auto time = std::chrono::steady_clock::now();
  const std::lock_guard lock{mutex_};
  for (const auto& [id, each] : refused_fillings_)
    if (time < each.until)
      all.push_back(each.excess);
  return all;
}

result<filling*> store_impl::filling_of(partition_id partition) {
  if (auto fine = usable(); !fine)
    return fine.error();
  const auto found = fillings_.find(partition);
  if (found == fillings_.end())
    return failure{ec::unknown_partition,
                   "no replica of partition " + name_of(partition) + " is being filled"};
  return &found->second;
}

result<void> store_impl::begin_filling(partition_id partition, copy_id copy, checkpoint up_to,
                                       dropped_books dropped) {
  if (auto fine = usable(); !fine)
    return fine;
  for (const auto& each : refused_history())
    if (each.partition == partition && count_within(up_to.state.space.history, each.offsets) > 0)
      return no_space_for_history(partition);
  auto plan = filling_plan::make(partition, std::move(up_to), std::move(dropped));
  if (!plan)
    return plan.error();
  const auto living = partitions_.find(partition);
  const auto half = fillings_.find(partition);
  state_batch batch;
  for (const auto* ended : {living == partitions_.end() ? nullptr : &living->second,
                            half == fillings_.end() ? nullptr : &half->second.index}) {
    if (!ended)
      continue;
    WAYBILL_ASSERT(ended->copy != copy); // an ended copy's name is never reused
    batch.end_copy(partition, ended->copy, next_sequence_, now());
  }
  WAYBILL_ASSERT(!letters_of_ended_.contains({partition, copy}));
  const copy_record record{copy, next_sequence_, now()};
  batch.put_filling(partition, record);
  if (auto room = check_room(batch.bytes(), write_class::state); !room)
    return room;
  if (auto written = poisoned_by(state_->commit(batch)); !written)
    return written;
  filling begun{std::move(*plan), record, {}};
  begun.index.id = partition;
  begun.index.copy = copy;
  begun.index.first_sequence = record.first_sequence;
  std::lock_guard lock{mutex_};
  if (living != partitions_.end()) {
    let_go_of(living->second);
    partitions_.erase(living);
  }
  if (half != fillings_.end()) {
    let_go_of(half->second.index);
    fillings_.erase(half);
  }
  refused_fillings_.erase(partition);
  fillings_.emplace(partition, std::move(begun));
  return {};
}

result<void> store_impl::fill(partition_id partition, std::span<const entry> entries) {
  const auto found = filling_of(partition);
  if (!found)
    return found.error();
  const auto end = (*found)->plan.follow(entries);
  if (!end)
    return end.error();
  auto& plan = (*found)->plan;
  const bool keeps_tail = !is_low(options_.tail_free_min + options_.tail_bytes);
  const auto is_kept = [&](const entry& e) {
    return plan.needs(e) || (keeps_tail && !has_any_of(e, plan.up_to().state.space.erased));
  };
  std::vector<entry> kept;
  std::ranges::copy_if(entries, std::back_inserter(kept), is_kept);
  if (!kept.empty()) {
    if (auto fits = check_history_fits(**found, kept); !fits)
      return fits;
    if (auto room = prepare_commit(kept); !room)
      return room;
    if (auto written = append(kept); !written)
      return written;
  }
  for (const auto& e : kept) {
    (*found)->bytes += entry_header_bytes + e.body.size();
    (*found)->messages += e.message_count;
  }
  for (const auto& e : entries)
    if (!is_kept(e))
      plan.drop(e);
  plan.advance(*end);
  return {};
}

result<void> store_impl::fill_letters(partition_id partition,
                                      std::span<const letter_change> letters) {
  const auto found = filling_of(partition);
  if (!found)
    return found.error();
  auto& plan = (*found)->plan;
  const auto& record = (*found)->record;
  auto& index = (*found)->index;
  state_batch batch;
  std::vector<stored_letter> stored;
  for (const auto& change : letters) {
    const auto* put = std::get_if<dead_letter_put>(&change);
    const auto of = put ? put->partition : std::get<dead_letter_removed>(change).partition;
    if (of != partition)
      return failure{ec::damaged, "a dead letter of partition " + name_of(of) +
                                      " was received for a replica of partition " +
                                      name_of(partition)};
    if (put && plan.holds(put->group, put->letter.offset))
      stored.push_back(batch.put_dead_letter(record.copy, *put));
  }
  if (auto room = check_room(batch.bytes(), write_class::payload); !room)
    return room;
  // Pending letters are written at the latest with the record that finishes the filling.
  state_->add_pending(std::move(batch));
  for (const auto& letter : stored)
    index.letters.put(letter); // no reader sees a filling's index
  if (auto kept = write_pending_letters(); !kept)
    return kept;
  for (const auto& change : letters) {
    const auto* put = std::get_if<dead_letter_put>(&change);
    const auto* removed = std::get_if<dead_letter_removed>(&change);
    plan.settle_letter(put ? put->group : removed->group,
                       put ? put->letter.offset : removed->offset);
  }
  return {};
}

result<void> store_impl::finish_filling(partition_id partition) {
  const auto found = filling_of(partition);
  if (!found)
    return found.error();
  auto& plan = (*found)->plan;
  const auto& record = (*found)->record;
  auto& index = (*found)->index;
  const auto end = plan.end();
  if (!end)
    return end.error();
  state_batch batch;
  batch.put_filled(partition, record, plan.up_to(), plan.dropped());
  batch.put_sequence(next_sequence_ - 1); // so that a journal that lost its end is found out
  const copy_name replica{partition, record.copy};
  if (auto written = commit_with_letters(batch, {&replica, 1}); !written)
    return written;
  std::lock_guard lock{mutex_};
  is_active_judged_ = false;
  index.letters.checkpointed(plan.up_to().state);
  index.last = end->last;
  index.next_offset = end->next_offset;
  index.last_stamp = end->last_stamp;
  index.take_needs(plan.up_to());
  index.dropped = plan.dropped();
  for (const auto& [number, part] : index.sealed)
    sealed_.at(number).check = true;
  partitions_.emplace(partition, std::move(index));
  fillings_.erase(partition);
  return {};
}

result<void> store_impl::abandon_filling(partition_id partition) {
  const auto found = filling_of(partition);
  if (!found)
    return found.error();
  if (auto written = record_end(partition, (*found)->record.copy); !written)
    return written;
  std::lock_guard lock{mutex_};
  if (const auto& excess = (*found)->excess)
    refused_fillings_[partition] = {*excess, std::chrono::steady_clock::now() + refusal_lasts};
  let_go_of((*found)->index);
  fillings_.erase(partition);
  return {};
}

} // namespace waybill
