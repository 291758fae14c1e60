// Opening: directory, small store, generations.
#include "storage/recovery.hpp"

#include "storage/model/assert.hpp"
#include "storage/model/bytes.hpp"

#include <leveldb/env.h>
#include <leveldb/status.h>

#include <algorithm>
#include <cstring>
#include <limits>
#include <set>

namespace waybill {
namespace {

/// A failure of the whole directory, which needs a person.
failure refusal(const failure& why) {
  if (why.code == ec::damaged)
    return {why.code,
            why.detail +
                ": restore the data directory from a backup; in a cluster whose other nodes are "
                "intact, move it aside and start with an empty one, which they will fill"};
  return {why.code == ec::overloaded ? ec::storage_failed : why.code, why.detail};
}

/// Null: none of the entries reaches into a gap.
const table_entry* first_in_gaps(const page& entries, const std::vector<sequence_range>& gaps) {
  for (const auto& gap : gaps)
    for (const auto& e : entries)
      if (e.sequence < gap.end && gap.first < e.sequence + e.bytes)
        return &e;
  return nullptr;
}

} // namespace

result<std::unique_ptr<store>> store::open(store_options options) {
  auto opened = std::make_unique<store_impl>(std::move(options));
  if (auto recovered = recovery{*opened}.run(); !recovered)
    return refusal(recovered.error());
  return std::unique_ptr<store>{std::move(opened)};
}

result<void> recovery::run() {
  auto directory = data_directory::open(store_.levels_, store_.options_.directory.string());
  if (!directory)
    return directory.error();
  store_.directory_ = std::move(*directory);
  if (!store_.options_.is_restoring)
    if (auto done = store_.directory_->check_restore_finished(); !done)
      return done;
  if (auto done = open_state(); !done)
    return done;
  if (auto done = read_mark(); !done)
    return done;
  if (auto done = finish_destructions(); !done)
    return done;
  if (auto done = remove_unrecorded(); !done)
    return done;
  begin_partitions();
  if (auto done = load_generations(); !done)
    return done;
  if (auto done = check_end(); !done)
    return done;
  if (auto done = finish_partitions(); !done)
    return done;
  if (auto done = begin_writing(); !done)
    return done;
  store_.shown_active_room_ = store_.active_room();
  flag_ended();
  return end_fillings();
}

/// A table of contents leaves out the replicas that ended while its generation was active.
void recovery::flag_ended() {
  std::set<std::uint64_t> ends;
  for (const auto& [id, end] : state_.ended)
    ends.insert(end);
  for (auto& [number, generation] : store_.sealed_)
    if (ends.upper_bound(generation.first_sequence) != ends.upper_bound(generation.end_sequence))
      generation.has_ended = true;
  store_.active_has_ended_ =
      !state_.fillings.empty() || ends.upper_bound(store_.active_first_sequence_) != ends.end();
}

result<void> recovery::open_state() {
  auto& directory = *store_.directory_;
  const bool begun = directory.has_format();
  const auto names = store_.levels_.children(directory.journal());
  if (!names)
    return names.error();
  const bool has_journal = std::ranges::any_of(
      *names, [](const std::string& name) { return generation_number(name).has_value(); });
  if (!begun && has_journal)
    return failure{ec::damaged, "the data directory " + store_.options_.directory.string() +
                                    " has a journal but no FORMAT file"};
  auto opened =
      state_db::open(store_.levels_, directory.state(),
                     begun ? state_presence::required : state_presence::created_if_missing);
  if (!opened)
    return opened.error();
  store_.state_ = std::move(*opened);
  auto loaded = store_.state_->load();
  if (!loaded)
    return loaded.error();
  state_ = std::move(*loaded);
  if (begun)
    return {};
  if (!state_.copies.empty() || !state_.generations.empty() || !state_.promised.empty())
    return failure{ec::damaged, "the data directory " + store_.options_.directory.string() +
                                    " is in use but has no FORMAT file"};
  return directory.write_format(store_.options_.is_restoring ? oldest_restored_format
                                                             : newest_format);
}

result<void> recovery::read_mark() {
  if (store_.directory_->version() < 2)
    return {};
  const auto read = synced_mark::read(store_.levels_, store_.directory_->journal());
  if (!read)
    return read.error();
  mark_ = *read;
  return {};
}

/// A destroyed generation's record goes at the first start that finds none of its files. Opening
/// the small store has synced all names by then, so a power cut cannot bring back unrecorded files.
result<void> recovery::finish_destructions() {
  state_batch done;
  for (auto each = state_.generations.begin(); each != state_.generations.end();) {
    const auto& [number, record] = *each;
    newest_ = std::max(newest_, number);
    if (record.state != generation_state::gone) {
      ++each;
      continue;
    }
    saw(record.end_sequence - 1);
    const auto path = generation_path(store_.directory_->journal(), number);
    const auto left = store_.levels_.children(path);
    if (!left)
      return left.error();
    if (left->empty()) {
      done.remove_generation(number);
    } else if (auto destroyed = destroy_generation(store_.levels_, path); !destroyed) {
      return destroyed;
    } else {
      store_.log("finished removing " + path + ", which held no live data");
    }
    each = state_.generations.erase(each);
  }
  if (done.empty())
    return {};
  if (auto synced = store_.levels_.sync_directory(store_.directory_->journal()); !synced)
    return synced;
  return store_.state_->commit(done);
}

result<void> recovery::remove_unrecorded() {
  const auto names = store_.levels_.children(store_.directory_->journal());
  if (!names)
    return names.error();
  for (const auto& name : *names) {
    const auto number = generation_number(name);
    if (!number || state_.generations.contains(*number))
      continue;
    const auto path = store_.directory_->journal() + "/" + name;
    if (auto removed = remove_prepared(path, *number); !removed)
      return removed;
  }
  return {};
}

/// A generation that was prepared in advance is unrecorded and empty. A generation with content was
/// recorded once, so the small store is older than the journal.
result<void> recovery::remove_prepared(const std::string& path, std::uint64_t number) {
  auto& levels = store_.levels_;
  const auto segments = levels.children(segment_folder(path));
  if (!segments)
    return segments.error();
  bool holds_something = !segments->empty();
  const auto files = levels.children(path);
  if (!files)
    return files.error();
  for (const auto& file : *files) {
    std::uint64_t size = 0;
    const bool data = file.ends_with(".log") || file.ends_with(".ldb") || file.ends_with(".sst");
    if (data && levels.env()->GetFileSize((path + "/").append(file), &size).ok() && size > 0)
      holds_something = true;
  }
  if (holds_something)
    return failure{ec::damaged, "generation " + std::to_string(number) + " of the journal (" +
                                    path +
                                    ") holds entries, but the state store does not know it: the "
                                    "two are from different points in time"};
  return destroy_generation(levels, path);
}

void recovery::begin_partitions() {
  auto& partitions = store_.partitions_;
  for (const auto& [id, copy] : state_.copies) {
    auto& index = partitions[id];
    index.id = id;
    if (copy) {
      index.copy = copy->copy;
      index.first_sequence = copy->first_sequence;
      if (auto letters = state_.letters.extract({id, copy->copy}))
        index.letters = std::move(letters.mapped());
    } else {
      damage(index, copy.error());
    }
  }
  for (const auto& [id, promised] : state_.promised) {
    if (promised)
      store_.promised_[id] = *promised;
    else if (partitions.contains(id))
      damage(partitions.at(id), promised.error());
  }
  for (auto& [id, books] : state_.dropped) {
    auto& index = partition_of(id);
    if (!books) {
      damage(index, books.error());
      continue;
    }
    index.dropped = std::move(*books);
    for (const auto& range : index.dropped.ranges)
      runs_[id].push_back({range.entries, range.before, range.after});
  }
}

partition_index& recovery::partition_of(partition_id id) {
  const auto [found, unheard_of] = store_.partitions_.try_emplace(id);
  auto& index = found->second;
  if (unheard_of) {
    index.id = id;
    damage(index, {ec::damaged, "partition " + name_of(id) +
                                    " has entries here, but no replica of it was created or "
                                    "removed: the state store has lost its record"});
  }
  return index;
}

std::uint64_t recovery::first_sequence_of(partition_id id) const {
  if (state_.fillings.contains(id))
    return std::numeric_limits<std::uint64_t>::max();
  const auto copy = state_.copies.find(id);
  if (copy != state_.copies.end())
    return copy->second ? copy->second->first_sequence : 0;
  const auto ended = state_.ended.find(id);
  return ended == state_.ended.end() ? 0 : ended->second;
}

void recovery::damage(partition_index& index, failure why) {
  if (index.damage)
    return; // people need the first damage
  index.damage = std::move(why);
  store_.log("partition " + name_of(index.id) + " is not served: " + index.damage->detail);
}

result<void> recovery::load_generations() {
  for (const auto& [number, record] : state_.generations) {
    const bool newest = number == state_.generations.rbegin()->first;
    if (auto loaded = load_generation(number, record, newest); !loaded)
      return loaded;
  }
  return {};
}

result<void> recovery::load_generation(std::uint64_t number, const generation_record& record,
                                       bool newest) {
  saw(record.first_sequence - 1);
  if (record.kind == entries_in::segments && !mark_)
    return failure{ec::damaged, "the data directory " + store_.options_.directory.string() +
                                    " has segments, but its FORMAT file says version 1"};
  const auto where = generation::existing(store_.levels_, store_.open_,
                                          store_.directory_->journal(), number, record.kind);
  if (!where)
    return lose_generation(number, record, where.error());
  const auto lose = [&](const failure& why) {
    (*where)->close_if_idle(); // the generation is removed if it concerns no copy
    return lose_generation(number, record, why);
  };
  auto table = (*where)->read_table();
  if (!table)
    return lose(table.error());
  if (*table) {
    if (record.state != generation_state::sealed) // stopped while it was being sealed
      half_sealed_ = {number, record};
    return load_sealed(*where, record, std::move(**table));
  }
  if (newest && record.state == generation_state::begun)
    return load_active(*where, record);
  return lose({ec::damaged, (*where)->name() + " has lost its table of contents"});
}

/// A lost sealed generation concerns the partitions in its record; a lost active one concerns all.
result<void> recovery::lose_generation(std::uint64_t number, const generation_record& record,
                                       const failure& why) {
  if (record.state != generation_state::sealed || why.code != ec::damaged)
    return why;
  saw(record.end_sequence - 1);
  bool concerns_somebody = false;
  for (const auto& part : record.parts) {
    if (first_sequence_of(part.partition) >= record.end_sequence)
      continue; // the copy has ended
    damage(partition_of(part.partition), why);
    concerns_somebody = true;
  }
  if (concerns_somebody)
    return {};
  store_.log("removing a generation that no replica needs any more: " + why.detail);
  state_batch gone;
  gone.put_generation(number,
                      {generation_state::gone, record.first_sequence, record.end_sequence, {}});
  if (auto written = store_.state_->commit(gone); !written)
    return written;
  return destroy_generation(store_.levels_, generation_path(store_.directory_->journal(), number));
}

result<void> recovery::load_sealed(const generation_ptr& where, const generation_record& record,
                                   table_of_contents table) {
  saw(table.last_sequence);
  auto& sealed = store_.sealed_[where->number()];
  sealed.where = where;
  sealed.first_sequence = record.first_sequence;
  sealed.end_sequence = table.last_sequence + 1;
  const auto gaps = where->segments()
                        ? where->segments()->missing({sealed.first_sequence, sealed.end_sequence})
                        : std::vector<sequence_range>{};
  for (auto& [id, pages] : table.partitions) {
    for (const auto& each : pages)
      sealed.bytes += each.bytes;
    // A generation holds entries of only one copy of a partition. An ended copy's entries leave the
    // index with the copy.
    if (pages.empty() || pages.back().last_sequence < first_sequence_of(id)) {
      sealed.has_ended = true;
      continue;
    }
    auto& index = partition_of(id);
    for (const auto& summary : pages) {
      const auto entries = where->read_page(summary);
      if (entries)
        if (const auto* lost = first_in_gaps(*entries, gaps))
          damage(index, {ec::damaged, "entry " + std::to_string(lost->index.value) +
                                          " of partition " + name_of(id) + " was in a segment of " +
                                          where->name() + " that is missing or truncated"});
      if (entries)
        add_runs(id, *entries);
      else if (entries.error().code == ec::damaged)
        damage(index, entries.error());
      else
        return entries.error();
    }
    index.sealed[where->number()] = {where, std::move(pages)};
    sealed.partitions.insert(id);
  }
  return {};
}

/// Half a checkpoint is useless: a copy that was being filled ends, and its name is retired.
result<void> recovery::end_fillings() {
  for (const auto& ended : state_.letters_of_ended)
    if (auto letters = state_.letters.extract(ended)) // else a live replica has taken them
      store_.letters_of_ended_.insert(std::move(letters));
  if (state_.fillings.empty())
    return {};
  state_batch ends;
  for (const auto& [id, copy] : state_.fillings) {
    ends.end_copy(id, copy.copy, store_.next_sequence_, store_impl::now());
    store_.letters_of_ended_.emplace(copy_name{id, copy.copy},
                                     std::move(state_.letters[{id, copy.copy}]));
    store_.log("partition " + name_of(id) +
               ": its replica was incomplete when the node stopped, and will be rebuilt");
  }
  return store_.state_->commit(ends);
}

} // namespace waybill
