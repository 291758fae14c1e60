// Writing: group commits, copies, dead letters, checkpoints.
#include "storage/store_impl.hpp"

#include "storage/model/assert.hpp"
#include "storage/model/bytes.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace waybill {

store_impl::store_impl(store_options options)
    : options_{std::move(options)}, levels_{options_.env, options_.write_buffer_bytes,
                                            options_.block_cache_bytes},
      open_{options_.open_generations_max}, pages_{options_.tables_bytes_max} {}

store_impl::~store_impl() {
  if (segments_ && usable())
    static_cast<void>(segments_->sync_mark()); // a mark that lags loses nothing
}

void store_impl::log(const std::string& line) const {
  if (options_.log)
    options_.log(line);
}

wall_time store_impl::now() {
  return std::chrono::time_point_cast<std::chrono::milliseconds>(std::chrono::system_clock::now());
}

const partition_index& store_impl::index_of(partition_id partition) const {
  const auto living = partitions_.find(partition);
  return living != partitions_.end() ? living->second : fillings_.at(partition).index;
}

partition_index& store_impl::index_of(partition_id partition) {
  return const_cast<partition_index&>(std::as_const(*this).index_of(partition));
}

std::vector<const partition_index*> store_impl::indexes() const {
  std::vector<const partition_index*> all;
  for (const auto& [id, index] : partitions_)
    all.push_back(&index);
  for (const auto& [id, each] : fillings_)
    all.push_back(&each.index);
  return all;
}

result<void> store_impl::usable() const {
  if (poisoned_)
    return *poisoned_;
  if (auto why = levels_.failed())
    return *std::move(why);
  return {};
}

failure store_impl::poison(failure why) {
  if (why.code == ec::storage_failed && !poisoned_)
    poisoned_ = why;
  return why;
}

result<void> store_impl::poisoned_by(result<void> outcome) {
  if (!outcome)
    return poison(outcome.error());
  return outcome;
}

result<void> store_impl::check_writable(std::span<const entry> entries) const {
  const partition_index* last = nullptr;
  for (const auto& e : entries) {
    if (last && last->id == e.partition)
      continue;
    const auto index = partitions_.find(e.partition);
    if (index == partitions_.end())
      return failure{ec::unknown_partition,
                     "this node has no replica of partition " + name_of(e.partition)};
    if (index->second.damage)
      return *index->second.damage;
    last = &index->second;
  }
  return {};
}

auto store_impl::check_chain(std::span<const entry> entries, log_end end) -> log_end {
  auto& [last, offset] = end;
  for (const auto& e : entries) {
    WAYBILL_ASSERT(e.index.value == last.index.value + 1);
    WAYBILL_ASSERT(e.previous == last.hash);
    WAYBILL_ASSERT(e.written >= last.written);
    WAYBILL_ASSERT(e.first_offset == offset);
    last = position_of(e);
    offset = offsets_of(e).end;
  }
  return end;
}

void store_impl::check_chains(std::span<const entry> entries) const {
  std::map<partition_id, log_end> earlier_runs;
  while (!entries.empty()) {
    const auto& index = partitions_.at(entries.front().partition);
    const std::span run{entries.begin(), std::ranges::find_if(entries, [&index](const entry& e) {
                          return e.partition != index.id;
                        })};
    const auto earlier = earlier_runs.find(index.id);
    const auto end =
        check_chain(run, earlier != earlier_runs.end() ? earlier->second
                                                       : log_end{index.last, index.next_offset});
    entries = entries.subspan(run.size());
    if (!entries.empty())
      earlier_runs.insert_or_assign(index.id, end);
  }
}

result<void> store_impl::write_small(const write_set& what) {
  state_batch batch;
  for (const auto& [key, value] : what.records)
    batch.put_record(key, value);
  std::map<partition_id, epoch> promised;
  for (const auto& [id, number] : what.promises) {
    const auto before = promised_.find(id);
    auto& highest = promised.try_emplace(id, before == promised_.end() ? epoch{} : before->second)
                        .first->second;
    WAYBILL_ASSERT(number >= highest);
    highest = number;
    batch.put_promise(id, number);
  }
  if (auto room = check_room(batch.bytes(), write_class::state); !room)
    return room;
  if (auto written = poisoned_by(state_->commit(batch)); !written)
    return written;
  std::lock_guard lock{mutex_};
  for (const auto& [id, number] : promised)
    promised_[id] = number;
  return {};
}

result<void> store_impl::write(const write_set& what) {
  if (auto fine = usable(); !fine)
    return fine;
  if (auto fine = check_writable(what.entries); !fine)
    return fine;
  check_chains(what.entries);
  if (!what.records.empty() || !what.promises.empty())
    ample_until_ = {}; // these go to LevelDB
  if (auto room =
          what.entries.empty() ? check_room(0, write_class::state) : prepare_commit(what.entries);
      !room)
    return room;
  if (what.records.empty() && what.promises.empty())
    return what.entries.empty() ? result<void>{} : append(what.entries);
  // A promise is on the disk before the first entry that rests on it.
  if (auto written = write_small(what); !written || what.entries.empty())
    return written;
  return past_return(append(what.entries));
}

result<void> store_impl::begin_copy(partition_id partition, copy_id copy) {
  if (auto fine = usable(); !fine)
    return fine;
  if (partitions_.contains(partition))
    return failure{ec::bad_argument, "this node already has a replica of partition " +
                                         name_of(partition) + ": remove it first"};
  if (fillings_.contains(partition))
    return failure{ec::bad_argument, "a replica of partition " + name_of(partition) +
                                         " is being filled: finish or abandon it first"};
  WAYBILL_ASSERT(!letters_of_ended_.contains({partition, copy})); // no name comes a second time
  state_batch batch;
  batch.put_copy(partition, {copy, next_sequence_, now()});
  if (auto room = check_room(batch.bytes(), write_class::state); !room)
    return room;
  if (auto written = poisoned_by(state_->commit(batch)); !written)
    return written;
  partition_index index;
  index.id = partition;
  index.copy = copy;
  index.first_sequence = next_sequence_;
  std::lock_guard lock{mutex_};
  partitions_.emplace(partition, std::move(index));
  return {};
}

result<void> store_impl::end_copy(partition_id partition) {
  if (auto fine = usable(); !fine)
    return fine;
  const auto found = partitions_.find(partition);
  if (found == partitions_.end())
    return failure{ec::unknown_partition,
                   "this node has no replica of partition " + name_of(partition)};
  if (auto written = record_end(partition, found->second.copy); !written)
    return written;
  std::lock_guard lock{mutex_};
  let_go_of(found->second);
  partitions_.erase(found);
  return {};
}

result<void> store_impl::record_end(partition_id partition, copy_id copy) {
  state_batch batch;
  batch.end_copy(partition, copy, next_sequence_, now());
  return poisoned_by(state_->commit(batch));
}

void store_impl::let_go_of(partition_index& ended) {
  for (const auto& [number, part] : ended.sealed) {
    auto& generation = sealed_.at(number);
    generation.partitions.erase(ended.id);
    generation.check = generation.has_ended = true;
  }
  active_has_ended_ = active_has_ended_ || ended.active.size() > 0;
  spares_may_have_erased_ = true;
  letters_of_ended_.emplace(copy_name{ended.id, ended.copy}, std::move(ended.letters));
  is_active_judged_ = false;
}

void store_impl::flag_changed(const partition_index& index, const checkpoint& next) {
  const piece_entries pieces{next.state.compaction};
  for (const auto& [number, part] : index.sealed) {
    const index_range entries{part.pages.front().entries.first, part.pages.back().entries.last};
    const offset_range offsets{part.pages.front().offsets.first, part.pages.back().offsets.end};
    const bool is_unjudged = sealed_.at(number).live_when_kept == UINT64_MAX;
    if (is_unjudged || !index.checkpointed || entries.last > index.checkpointed->index ||
        count_within(index.needed, offsets) != count_within(next.needed, offsets) ||
        index.needed_pieces.count_in(entries) != pieces.count_in(entries))
      sealed_.at(number).check = true;
  }
}

result<void>
store_impl::write_checkpoints(std::span<const std::pair<partition_id, checkpoint>> checkpoints) {
  if (auto fine = usable(); !fine)
    return fine;
  state_batch batch;
  std::vector<copy_name> replicas;
  for (const auto& [id, value] : checkpoints) {
    const auto index = partitions_.find(id);
    if (index == partitions_.end())
      return failure{ec::unknown_partition, "this node has no replica of partition " + name_of(id)};
    if (index->second.damage)
      return *index->second.damage;
    WAYBILL_ASSERT(value.state.at.index <= index->second.last.index);
    WAYBILL_ASSERT(value.state.at.index < index->second.last.index ||
                   value.state.at == index->second.last);
    WAYBILL_ASSERT(!index->second.checkpointed ||
                   value.state.at.index >= index->second.checkpointed->index);
    batch.put_checkpoint(id, value);
    delete_obsolete_letters(index->second, value, batch);
    replicas.push_back({id, index->second.copy});
  }
  batch.put_sequence(next_sequence_ - 1); // so that a journal that lost its end is found out
  if (auto written = commit_with_letters(batch, replicas); !written)
    return written;
  std::lock_guard lock{mutex_};
  is_active_judged_ = false;
  for (const auto& [id, value] : checkpoints) {
    auto& index = partitions_.at(id);
    index.letters.checkpointed(value.state);
    flag_changed(index, value);
    spares_may_have_erased_ =
        spares_may_have_erased_ || index.space.erased != value.state.space.erased;
    index.take_needs(value);
  }
  return {};
}

} // namespace waybill
