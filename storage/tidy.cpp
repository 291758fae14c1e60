// Dropping: dead generations are destroyed, and nearly dead ones are emptied first. Dropped ranges
// are synced to the books before anything goes. Source: docs/internals/storage.md.
#include "storage/store_impl.hpp"

#include "storage/model/assert.hpp"
#include "storage/model/bytes.hpp"

#include <algorithm>

namespace waybill {
namespace {

/// The bytes that one step of tidying rewrites, roughly.
constexpr std::uint64_t step_bytes_max = 4u << 20;
/// Each entry is a read of its own, on the writer's thread.
constexpr std::size_t step_entries_max = 4'096;

/// Messages of [first, end) that some group needs.
std::uint64_t count_needed(const partition_index& index, const offset_range& offsets) {
  std::uint64_t count = 0;
  auto range = std::ranges::upper_bound(index.needed, offsets.first, {}, &offset_range::end);
  for (; range != index.needed.end() && range->first < offsets.end; ++range)
    count += std::min(range->end, offsets.end).value - std::max(range->first, offsets.first).value;
  return count;
}

bool overlaps_dropped(const dropped_books& books, const index_range& entries) {
  const auto range = std::ranges::lower_bound(
      books.ranges, entries.first, {}, [](const dropped_range& r) { return r.entries.last; });
  return range != books.ranges.end() && range->entries.first <= entries.last;
}

} // namespace

/// Even packed entries take a header and a frame's padding. These blocks do not count, or a small
/// generation would be emptied into the next one for ever.
std::uint64_t sealed_generation::room() const {
  constexpr auto unavoidable = 3 * journal_block_bytes;
  const auto in_files = where->segments() ? end_sequence - first_sequence : 0;
  return std::max(bytes + unavoidable, in_files) - unavoidable;
}

result<bool> store_impl::tidy() {
  if (auto fine = usable(); !fine)
    return fine.error();
  {
    std::vector<std::string> said;
    std::unique_lock lock{mutex_};
    said.swap(worker_said_);
    lock.unlock();
    for (const auto& line : said)
      log(line);
  }
  const auto frees_room = tidy_segments();
  if (!frees_room)
    return poison(frees_room.error());
  if (active_->is_hurt() && check_room(0)) {
    if (auto sealed = poisoned_by(seal_if_due()); !sealed)
      return sealed.error();
    return true;
  }
  if (!letters_of_ended_.empty()) {
    if (auto removed = tidy_letters(); !removed)
      return poison(removed.error());
    return true;
  }
  std::lock_guard step{pins_->mutex};
  if (pins_->count > 0)
    return false; // a pin keeps the whole log
  const bool is_scarce =
      !*frees_room && options_.history_bytes > 0 && is_low(options_.history_free_min);
  const auto history = is_scarce ? active_->number() : first_of_history();
  const auto is_due = [history](const auto& each) {
    return each.first < history && each.second.check;
  };
  for (auto& each : sealed_) {
    if (!is_due(each))
      continue;
    auto done = tidy_one(each.second);
    if (!done && (done.error().code == ec::overloaded || done.error().code == ec::disk_full))
      return false; // nothing is lost by waiting
    if (!done)
      return poison(done.error());
    if (*done) // when space is scarce, this may suffice: that shows once the files are gone
      return !is_scarce && std::ranges::any_of(sealed_, is_due);
  }
  return false;
}

/// Spares are the first to go when room is short: before history, an alarm or a refusal.
result<bool> store_impl::tidy_segments() {
  if (!segments_)
    return false;
  if (auto synced = segments_->sync_mark(); !synced)
    return synced.error();
  if (is_low(std::max(options_.history_free_min, 2 * reserved_bytes())))
    return segments_->pool().give_up_spares();
  segments_->pool().keep_spares();
  return false;
}

/// The oldest generation that stays for history even when dead. Newer ones hold less than
/// `history_bytes`.
std::uint64_t store_impl::first_of_history() const {
  auto first = active_->number();
  auto behind = active_room();
  for (auto each = sealed_.rbegin(); each != sealed_.rend() && behind < options_.history_bytes;
       ++each) {
    first = each->first;
    behind += each->second.room();
  }
  return first;
}

/// If the disk does not answer, the next write deals with that.
bool store_impl::is_low(std::uint64_t least) const {
  const auto free = disk_free();
  return free && *free < least;
}

/// Removes some of an ended copy's dead letters, which no generation's destruction would remove.
result<void> store_impl::tidy_letters() {
  const auto ended = *letters_of_ended_.begin();
  const auto some = state_->remove_letters(ended);
  if (!some && some.error().code != ec::damaged)
    return some.error();
  if (!some)
    log("left alone: " + some.error().detail);
  if (!some || !*some)
    letters_of_ended_.erase(ended);
  return {};
}

/// An unreadable generation stays until its partitions have other copies.
/// @returns whether the work was enough for one step; the generation may be gone then
result<bool> store_impl::tidy_one(sealed_generation& generation) {
  auto done = drop_or_keep(generation);
  if (done || done.error().code != ec::damaged)
    return done;
  log("left alone: " + done.error().detail);
  generation.check = false;
  return true;
}

result<bool> store_impl::drop_or_keep(sealed_generation& generation) {
  auto found = judge(generation);
  if (!found)
    return found.error();
  if (found->keep) {
    generation.check = false;
    generation.needed_when_kept = found->needed;
    return found->read_pages;
  }
  if (found->live_bytes > 0) {
    if (auto moved = move_live(generation, found->live); !moved)
      return moved.error();
    return true;
  }
  if (auto destroyed = destroy(generation); !destroyed)
    return destroyed.error();
  return true;
}

result<store_impl::verdict> store_impl::judge(const sealed_generation& generation) const {
  verdict found;
  const auto number = generation.where->number();
  for (const auto& id : generation.partitions) {
    const auto& index = index_of(id);
    const auto& pages = index.sealed.at(number).pages;
    if (index.damage || !index.checkpointed ||
        pages.back().entries.last > index.checkpointed->index) {
      found.keep = true; // an entry that is not known to be committed keeps its generation
      found.needed = 0;  // nothing was counted
      return found;
    }
    for (const auto& summary : pages)
      found.needed += count_needed(index, summary.offsets);
  }
  found.keep = generation.needed_when_kept > 0 && found.needed >= generation.needed_when_kept;
  for (const auto& id : generation.partitions) {
    const auto& index = index_of(id);
    const auto& part = index.sealed.at(number);
    for (const auto& summary : part.pages) {
      if (found.keep)
        return found;
      if (auto judged = judge_page(index, part, summary, found); !judged)
        return judged.error();
      found.keep = found.live_bytes > 0 &&
                   found.live_bytes * 100 >= generation.room() * options_.empty_below_percent;
    }
  }
  return found;
}

result<void> store_impl::judge_page(const partition_index& index, const sealed_part& part,
                                    const page_summary& summary, verdict& so_far) const {
  if (!index.is_needed(summary.offsets))
    return {}; // all of it is dead
  const auto entries = read_whole_page(part, summary);
  if (!entries)
    return entries.error();
  so_far.read_pages = true;
  page_view pages{pages_};
  for (const auto& e : *entries) {
    if (index.is_dead(e))
      continue;
    bool moved = false;
    for (;;) {
      pages.begin();
      moved = index.has_newer_copy(e.index, part.where->number(), pages);
      if (!pages.misses())
        break;
      if (auto loaded = pages.load_missing(); !loaded)
        return loaded.error();
    }
    if (moved)
      continue;
    if (so_far.live_bytes < step_bytes_max && so_far.live.size() < step_entries_max)
      so_far.live.emplace_back(index.id, e);
    so_far.live_bytes += e.bytes;
  }
  return {};
}

result<void> store_impl::move_live(const sealed_generation& from,
                                   std::span<const std::pair<partition_id, table_entry>> live) {
  if (auto room = check_room(2 * step_bytes_max); !room)
    return room;
  std::vector<entry> moved;
  for (const auto& [id, e] : live) {
    auto content = fetch(id, {from.where, e});
    if (!content)
      return content.error();
    moved.push_back(std::move(*content));
  }
  if (auto room = prepare_commit(moved); !room)
    return room;
  const auto places = commit({std::nullopt, moved});
  if (!places)
    return places.error();
  std::lock_guard lock{mutex_};
  for (auto place = places->begin(); const auto& e : moved)
    partitions_.at(e.partition).active.insert_moved(describe(e, *place++));
  counters_.entries_rewritten += moved.size();
  return {};
}

result<void> store_impl::destroy(sealed_generation& generation) {
  const auto number = generation.where->number();
  state_batch batch;
  std::map<partition_id, dropped_books> books;
  for (const auto& id : generation.partitions) {
    const auto& index = partitions_.at(id);
    auto after = books_without(index, index.sealed.at(number));
    if (!after)
      return after.error();
    batch.put_dropped(id, *after);
    books.emplace(id, std::move(*after));
  }
  batch.put_generation(
      number, {generation_state::gone, generation.first_sequence, generation.end_sequence, {}});
  if (auto written = state_->commit(batch); !written)
    return written;
  auto where = generation.where;
  forget(number, std::move(books)); // `generation` is gone from here on
  // The record stays until a start finds no files: removed names may return after a power cut.
  remover_.run([this, where = std::move(where)] {
    if (auto destroyed = where->destroy(segments_ ? &segments_->pool() : nullptr); !destroyed) {
      std::lock_guard lock{mutex_};
      worker_said_.push_back(destroyed.error().detail + "; the next start tries again");
    }
  });
  return {};
}

void store_impl::forget(std::uint64_t number, std::map<partition_id, dropped_books> books) {
  std::lock_guard lock{mutex_};
  for (auto& [id, after] : books) {
    auto& index = partitions_.at(id);
    index.dropped = std::move(after);
    index.sealed.erase(number);
  }
  sealed_.erase(number);
  ++counters_.generations_destroyed;
  pages_.forget_generation(number);
}

result<dropped_books> store_impl::books_without(const partition_index& index,
                                                const sealed_part& part) const {
  auto books = index.dropped;
  for (const auto& summary : part.pages) {
    if (summary.contiguous() && !index.is_needed(summary.offsets) &&
        !overlaps_dropped(books, summary.entries)) {
      add_dropped(books, {summary.entries, summary.before, summary.after, summary.offsets},
                  summary.messages);
      continue;
    }
    const auto entries = read_whole_page(part, summary);
    if (!entries)
      return entries.error();
    for (const auto& e : *entries) {
      // Live entries were moved already. An entry dropped with a newer copy is in the books
      // already.
      if (!index.is_dead(e) || index.dropped_at(e.index))
        continue;
      add_dropped(books, {{e.index, e.index}, e.previous, e.hash, {e.first_offset, end_offset(e)}},
                  e.message_count);
    }
  }
  return books;
}

} // namespace waybill
