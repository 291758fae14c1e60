// What a random history does to a store.
#include "tests/unit/storage_faults/history.hpp"

#include "storage/partition_index.hpp"

#include <algorithm>

namespace waybill::test {

store_options small_store(fault_env& env) {
  store_options options;
  options.directory = "/data/node";
  options.generation_bytes = 96u << 10;
  options.generation_entries = 40;
  options.write_buffer_bytes = 64u << 10;
  options.block_cache_bytes = 64u << 10;
  options.open_generations_max = 3;
  options.tables_bytes_max = 8u << 10;
  options.empty_below_percent = 30;
  options.env = &env;
  return options;
}

entry next_entry(const std::vector<entry>& log, partition_id partition, epoch written,
                 std::uint32_t messages, std::string body) {
  entry e;
  e.partition = partition;
  e.index = log_index{log.size() + 1};
  e.written = written;
  e.kind = messages > 0 ? entry_kind::messages : entry_kind::delivery;
  e.first_offset = log.empty() ? message_offset{0} : offsets_of(log.back()).end;
  e.message_count = messages;
  e.stamped = log.empty() ? wall_time{milliseconds{1'000}} : log.back().stamped + milliseconds{1};
  e.previous = log.empty() ? hash128{} : log.back().hash;
  e.body = shared_bytes{std::move(body)};
  e.hash = chain_hash(e);
  return e;
}

store_history::store_history(fault_env& env, std::uint64_t seed)
    : env_{env}, random_{seed}, options_{small_store(env)} {
  options_.log = [this](const std::string& line) { said_.push_back(line); };
}

std::uint64_t store_history::draw(std::uint64_t most) {
  return std::uniform_int_distribution<std::uint64_t>{0, most}(random_);
}

std::string store_history::some_bytes(std::size_t bytes) {
  std::string made(bytes, '\0');
  for (auto& c : made)
    c = static_cast<char>(random_());
  return made;
}

std::optional<partition_id> store_history::some_partition() {
  if (partitions_.empty())
    return std::nullopt;
  return std::next(partitions_.begin(), static_cast<std::ptrdiff_t>(draw(partitions_.size() - 1)))
      ->first;
}

bool store_history::open() {
  refusal_.reset();
  last_error_.reset();
  writer_failed_ = false;
  auto opened = store::open(options_);
  if (!opened) {
    refusal_ = opened.error();
    return false;
  }
  store_ = std::move(*opened);
  return true;
}

bool store_history::take(const result<void>& outcome) {
  if (!outcome)
    fail(outcome.error(), caller::writer);
  return static_cast<bool>(outcome);
}

void store_history::fail(const failure& why, caller who) {
  last_error_ = why;
  writer_failed_ = writer_failed_ || who == caller::writer;
}

void store_history::acknowledged(partition_id id, const std::vector<entry>& entries) {
  auto& log = partitions_.at(id).log;
  log.insert(log.end(), entries.begin(), entries.end());
  if (!keep_receipts_)
    return;
  for (const auto& e : entries) {
    std::string bytes;
    encode_entry(e, bytes);
    receipts_.emplace_back(env_.mark(to_string(e.hash)), std::move(bytes));
  }
}

bool store_history::begin_copy(partition_id partition) {
  const copy_id copy{++copies_};
  pending_ = {};
  pending_.begun = partition;
  if (!take(store_->begin_copy(partition, copy)))
    return false;
  partitions_[partition].copy = copy;
  pending_ = {};
  return true;
}

bool store_history::end_some() {
  const auto id = some_partition();
  if (!id)
    return true;
  pending_ = {};
  pending_.ended = *id;
  if (!take(store_->end_copy(*id)))
    return false;
  forget(*id);
  pending_ = {};
  return true;
}

void store_history::forget(partition_id partition) {
  partitions_.erase(partition);
  std::erase_if(deferred_, [&](const auto& each) { return each.partition == partition; });
  std::erase_if(letters_, [&](const auto& held) { return held.first.first == partition; });
  std::erase_if(changes_, [&](const letter_change& change) {
    return std::visit([&](const auto& each) { return each.partition == partition; }, change);
  });
}

store_history::filled_copy store_history::next_filling(partition_id partition) {
  filled_copy copy{partition, partitions_.at(partition), {}, {}, {}};
  auto& model = copy.model;
  auto point = next_checkpoint(model);
  model.log.resize(point.state.at.index.value);
  for (const std::string group : {"group-0", "group-1"}) {
    auto& held = point.state.groups.emplace_back();
    held.group = group;
    for (auto count = draw(4); count > 0; --count) {
      dead_letter letter;
      letter.offset = message_offset{draw(20)};
      letter.message = some_bytes(1 + draw(300));
      if (held.dead_letters.emplace(letter.offset, letter.died).second)
        copy.letters.emplace_back(dead_letter_put{partition, group, letter});
    }
  }
  const auto most = draw(3); // some leaders have dropped much, some nothing
  for (const auto& e : model.log) {
    const auto offsets = offsets_of(e);
    const bool needed = std::ranges::any_of(point.needed, [&](const offset_range& range) {
      return range.first < offsets.end && offsets.first < range.end;
    });
    if (needed || draw(most) == 0)
      copy.live.push_back(e);
    else
      add_dropped(copy.dropped, {{e.index, e.index}, e.previous, e.hash, offsets}, e.message_count);
  }
  model.newest = std::move(point);
  return copy;
}

void store_history::take_filled(const filled_copy& copy) {
  partitions_[copy.partition] = copy.model;
  for (const auto& change : copy.letters)
    apply_letter(letters_, change);
}

bool store_history::fill_some() {
  const auto id = some_partition();
  if (!id)
    return true;
  auto copy = next_filling(*id);
  copy.model.copy = copy_id{++copies_};
  pending_ = {};
  pending_.ended = *id;
  if (!take(store_->begin_filling(*id, copy.model.copy, *copy.model.newest, copy.dropped)))
    return false;
  forget(*id);
  pending_ = {};
  const std::span<const entry> live{copy.live};
  for (std::size_t at = 0; at < live.size();) {
    const auto count = std::min<std::size_t>(1 + draw(9), live.size() - at);
    if (!take(store_->fill(*id, live.subspan(at, count))) || (draw(2) == 0 && !write_random()))
      return false;
    at += count;
  }
  if (!take(store_->fill_letters(*id, copy.letters)))
    return false;
  if (draw(3) == 0)
    return take(store_->abandon_filling(*id));
  pending_.filled = copy;
  if (!take(store_->finish_filling(*id)))
    return false;
  for (const auto& change : changes_) // written with it
    apply_letter(letters_, change);
  changes_.clear();
  take_filled(copy);
  pending_ = {};
  return true;
}

bool store_history::write_some(std::size_t entries, std::size_t body_bytes_most) {
  pending_ = {};
  write_set what;
  if (partitions_.empty())
    return true;
  if (draw(9) == 0)
    ++now_.value;
  for (std::size_t i = 0; i < entries; ++i) {
    const auto id = *some_partition();
    auto log = partitions_.at(id).log; // with what this call adds
    auto& added = pending_.written[id];
    log.insert(log.end(), added.begin(), added.end());
    added.push_back(next_entry(log, id, now_, static_cast<std::uint32_t>(draw(3)),
                               some_bytes(draw(body_bytes_most))));
    what.entries.push_back(added.back());
  }
  if (draw(4) == 0) {
    const auto id = *some_partition();
    what.promises.emplace_back(id, now_);
    pending_.promises[id] = now_;
  }
  if (draw(4) == 0) {
    const auto key = "key-" + std::to_string(draw(5));
    const auto value = draw(3) == 0 ? std::string{} : some_bytes(1 + draw(40));
    what.records.emplace_back(key, value);
    pending_.records[key] = value;
  }
  if (!take(store_->write(what)))
    return false;
  for (const auto& [id, written] : pending_.written)
    acknowledged(id, written);
  for (const auto& [id, number] : pending_.promises)
    promised_[id] = number;
  for (const auto& [key, value] : pending_.records)
    records_[key] = value;
  pending_ = {};
  return true;
}

bool store_history::write_random() {
  const auto body = draw(19) == 0 ? std::size_t{60'000} : std::size_t{2'000};
  return write_some(1 + draw(4), body);
}

bool store_history::truncate_some() {
  const auto id = some_partition();
  if (!id)
    return true;
  auto& model = partitions_.at(*id);
  const auto floor = model.newest ? model.newest->state.at.index.value : 0;
  const auto reach = std::min<std::uint64_t>(model.log.size() - floor, draw(3) == 0 ? 100 : 5);
  const auto keep = model.log.size() - draw(reach);
  std::vector<entry> log{model.log.begin(), model.log.begin() + static_cast<std::ptrdiff_t>(keep)};
  ++now_.value;
  std::vector<entry> replacement;
  for (auto count = draw(3); count > 0; --count) {
    replacement.push_back(
        next_entry(log, *id, now_, static_cast<std::uint32_t>(draw(3)), some_bytes(draw(1'000))));
    log.push_back(replacement.back());
  }
  pending_ = {};
  pending_.truncated = {*id, keep, replacement};
  if (!take(store_->truncate(*id, log_index{keep}, replacement)))
    return false;
  model.log.resize(keep);
  acknowledged(*id, replacement);
  pending_ = {};
  return true;
}

bool store_history::write_letters() {
  std::vector<letter_change> changes;
  for (auto count = 1 + draw(3); count > 0 && !partitions_.empty(); --count) {
    const auto id = *some_partition();
    const auto group = "group-" + std::to_string(draw(1));
    const message_offset offset{draw(20)};
    if (draw(2) == 0) {
      changes.emplace_back(dead_letter_removed{id, group, offset});
      continue;
    }
    dead_letter letter;
    letter.offset = offset;
    letter.attempts = static_cast<std::uint32_t>(draw(100));
    letter.reason = "reason " + std::to_string(draw(1'000'000));
    letter.message = some_bytes(1 + draw(300));
    changes.emplace_back(dead_letter_put{id, group, letter});
  }
  pending_ = {};
  for (const auto& change : changes)
    note_letter(change);
  return take(store_->write_dead_letters(changes));
}

void store_history::note_letter(const letter_change& change) {
  if (const auto* put = std::get_if<dead_letter_put>(&change)) {
    std::erase_if(deferred_, [put](const dead_letter_removed& each) {
      return each.partition == put->partition && each.group == put->group &&
             each.offset == put->letter.offset;
    });
    changes_.push_back(change);
    return;
  }
  const auto& removed = std::get<dead_letter_removed>(change);
  const auto& newest = partitions_.at(removed.partition).newest;
  if (newest && std::ranges::any_of(newest->state.groups, [&](const group_snapshot& each) {
        return each.group == removed.group && each.dead_letters.contains(removed.offset);
      }))
    deferred_.push_back(removed);
  else
    changes_.push_back(change);
}

checkpoint store_history::next_checkpoint(partition_model& model) {
  checkpoint next;
  auto& state = next.state;
  const auto floor = model.newest ? model.newest->state.at.index.value : 0;
  const auto at = model.log.size() - (draw(1) == 0 ? draw(model.log.size() - floor) : 0);
  if (at > 0) {
    const auto& last = model.log[at - 1];
    state.at = position_of(last);
    state.next_offset = offsets_of(last).end;
    state.last_stamp = last.stamped;
    state.confirmed = tally_of({message_offset{}, state.next_offset});
  }
  model.released.resize(std::max<std::size_t>(model.released.size(), state.next_offset.value));
  const auto most = draw(3); // some leave much behind, some next to nothing
  for (std::uint64_t offset = 0; offset < state.next_offset.value; ++offset)
    if (!model.released[offset])
      model.released[offset] = draw(most) > 0 || draw(20) == 0;
  for (std::uint64_t offset = 0; offset < state.next_offset.value; ++offset) {
    if (model.released[offset])
      continue;
    if (next.needed.empty() || next.needed.back().end.value != offset)
      next.needed.push_back({message_offset{offset}, message_offset{offset}});
    next.needed.back().end.value = offset + 1;
  }
  return next;
}

std::vector<group_snapshot> store_history::groups_after_removals(partition_id id) const {
  const auto& newest = partitions_.at(id).newest;
  auto groups = newest ? newest->state.groups : std::vector<group_snapshot>{};
  for (auto& group : groups)
    for (const auto& removed : deferred_)
      if (removed.partition == id && removed.group == group.group)
        group.dead_letters.erase(removed.offset);
  return groups;
}

bool store_history::write_checkpoint(which partitions) {
  pending_ = {};
  std::vector<std::pair<partition_id, checkpoint>> all;
  for (auto& [id, model] : partitions_)
    if (partitions == which::all || draw(3) > 0) {
      all.emplace_back(id, next_checkpoint(model));
      all.back().second.state.groups = groups_after_removals(id);
      pending_.checkpoints[id] = all.back().second;
    }
  const auto is_due = [this](const dead_letter_removed& each) {
    return pending_.checkpoints.contains(each.partition);
  };
  std::ranges::copy_if(deferred_, std::back_inserter(changes_), is_due);
  std::erase_if(deferred_, is_due);
  if (!take(store_->write_checkpoints(all)))
    return false;
  for (auto& [id, value] : all)
    partitions_.at(id).newest = std::move(value);
  for (const auto& change : changes_)
    apply_letter(letters_, change);
  changes_.clear();
  pending_ = {};
  return true;
}

bool store_history::tidy_up() {
  pending_ = {};
  for (int step = 0; step < 100; ++step) {
    const auto more = store_->tidy();
    if (!more) {
      fail(more.error(), caller::writer);
      return false;
    }
    if (!*more)
      return true;
  }
  return true;
}

bool store_history::read_some() {
  pending_ = {};
  const auto id = some_partition();
  if (!id)
    return true;
  const auto& log = partitions_.at(*id).log;
  const auto entries = store_->read(*id, log_index{1 + draw(log.size())}, draw(10'000));
  if (!entries)
    fail(entries.error(), caller::reader);
  return static_cast<bool>(entries);
}

bool store_history::step() {
  const auto choice = draw(99);
  if (partitions_.size() < 3 && (partitions_.empty() || choice < 5)) {
    for (std::uint32_t number = 0; number < 3; ++number)
      if (const partition_id id{topic_id{7}, number}; !partitions_.contains(id))
        return begin_copy(id);
  }
  if (choice < 60)
    return write_random();
  if (choice < 68)
    return truncate_some();
  if (choice < 78)
    return write_letters();
  if (choice < 86)
    return write_checkpoint(which::some);
  if (choice < 93)
    return tidy_up();
  if (choice < 97)
    return read_some();
  if (choice < 99)
    return fill_some();
  return draw(3) > 0 || end_some();
}

std::uint64_t store_history::acknowledged_entries() const {
  std::uint64_t count = 0;
  for (const auto& [id, model] : partitions_)
    count += model.log.size();
  return count;
}

} // namespace waybill::test
