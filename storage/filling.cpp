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
  const bool keeps_history = !is_low(options_.history_free_min + options_.history_bytes);
  const auto is_kept = [&](const entry& e) { return keeps_history || plan.needs(e); };
  std::vector<entry> kept;
  std::ranges::copy_if(entries, std::back_inserter(kept), is_kept);
  if (!kept.empty()) {
    if (auto room = prepare_commit(kept); !room)
      return room;
    if (auto written = append(kept); !written)
      return written;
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
  auto& [plan, record, index] = **found;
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
  auto& [plan, record, index] = **found;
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
  let_go_of((*found)->index);
  fillings_.erase(partition);
  return {};
}

} // namespace waybill
