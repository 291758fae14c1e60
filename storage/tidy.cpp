// Dropping: dead generations are destroyed, and nearly dead ones are emptied first. Dropped ranges
// are synced to the books before anything goes. Source: docs/internals/storage.md.
#include "storage/store_impl.hpp"

#include "storage/model/assert.hpp"
#include "storage/model/bytes.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace waybill {
namespace {

/// The bytes that one step of tidying rewrites, roughly.
constexpr std::uint64_t step_bytes_max = 4u << 20;
/// Each entry is a read of its own, on the writer's thread.
constexpr std::size_t step_entries_max = 4'096;
/// A full disk is worth a rewrite or an early seal only for so many dead bytes.
constexpr std::uint64_t gain_bytes_min = 1u << 20;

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
  if (active_->is_hurt() && check_room(0, write_class::payload)) {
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
  const auto pressure = *frees_room ? disk_pressure::none : measure_pressure();
  if (std::exchange(pressure_, pressure) < pressure)
    is_active_judged_ = false;
  std::erase_if(pins_->of_logs, [](const auto& each) { return each.second.expired(); });
  compact_state();
  auto more = tidy_generations(pinned::stay);
  if (more && !*more && pressure_ != disk_pressure::none && !pins_->of_logs.empty())
    more = tidy_generations(pinned::go);
  if (!more)
    return more.error();
  if (*more)
    return **more;
  if (auto found = find_erased(); !found || *found)
    return found;
  return pressure_ == disk_pressure::none ? result<bool>{false} : seal_if_dead();
}

/// @pre at most logs are pinned
void store_impl::compact_state() {
  {
    const std::lock_guard lock{mutex_};
    std::erase_if(replaced_checkpoints_, [this](const auto& each) {
      return !pins_->of_logs.contains(each.first.first.partition);
    });
  }
  // A snapshot would keep the deleted letters through a compaction.
  if (const auto free = disk_free(); free && replaced_checkpoints_.empty())
    state_->compact(pressure_, *free);
}

std::vector<std::shared_ptr<log_pin>>
store_impl::pins_on(const sealed_generation& generation) const {
  std::vector<std::shared_ptr<log_pin>> found;
  for (const auto& [id, weak] : pins_->of_logs) {
    auto pin = weak.lock();
    if (pin == nullptr || !generation.partitions.contains(id))
      continue;
    const auto& pages = index_of(id).sealed.at(generation.where->number()).pages;
    if (pin->holds_any_of({pages.front().entries.first, pages.back().entries.last}))
      found.push_back(std::move(pin));
  }
  return found;
}

result<std::optional<bool>> store_impl::tidy_generations(pinned those) {
  const auto tail = first_of_tail();
  const auto kept_from = pressure_ == disk_pressure::none ? tail : active_->number();
  // An emptying that stops half way would take room and free none, so the live bytes must fit.
  const auto fits = room_for(write_class::control) / 4 * 3;
  // Erasing can wait, so it takes no space that publishing needs.
  const auto ample = fits - std::min(fits, options_.tail_free_min);
  const auto limit_of = [&](const sealed_generation& generation) {
    return std::max(std::min(rewrite_limit(generation.room()), fits),
                    generation.must_go ? ample : 0);
  };
  const auto is_due = [&](const auto& each) {
    const sealed_generation& generation = each.second;
    return (each.first < kept_from || generation.is_emptying || generation.must_go) &&
           (generation.check || generation.live_when_kept < limit_of(generation)) &&
           (those == pinned::go || pins_on(generation).empty());
  };
  for (auto& each : sealed_) {
    if (!is_due(each))
      continue;
    const auto before = sealed_.size();
    const bool is_of_tail = each.first >= tail && !each.second.must_go;
    auto done = tidy_one(each.second, limit_of(each.second));
    if (!done && done.error().code == ec::disk_full)
      continue; // a dead generation further on needs no room
    if (!done && done.error().code == ec::overloaded)
      return std::optional{false}; // nothing is lost by waiting
    if (!done)
      return poison(done.error());
    if (!*done)
      continue;
    if (pressure_ == disk_pressure::none)
      return std::optional{erasing_from_.has_value() || std::ranges::any_of(sealed_, is_due)};
    // One generation less may suffice to keep the rest of the tail: that shows once its files are
    // gone.
    return std::optional{pressure_ == disk_pressure::full || sealed_.size() >= before ||
                         !is_of_tail};
  }
  return std::optional<bool>{};
}

/// A generation with fewer live bytes is emptied.
std::uint64_t store_impl::rewrite_limit(std::uint64_t generation_bytes) const {
  constexpr std::uint64_t percent_on_full_disk = 90;
  auto limit = (generation_bytes * options_.empty_below_percent + 99) / 100;
  if (pressure_ == disk_pressure::full)
    limit =
        std::max(limit, std::min(generation_bytes * percent_on_full_disk / 100,
                                 generation_bytes - std::min(generation_bytes, gain_bytes_min)));
  return limit;
}

/// Refused publishing never brings the active generation to its size, and only a sealed one can go.
result<bool> store_impl::seal_if_dead() {
  const auto bytes = active_room();
  if (std::exchange(is_active_judged_, true) || bytes < gain_bytes_min)
    return false;
  std::uint64_t live = 0;
  for (const auto* index : indexes())
    for (const auto* entries : {&index->active.moved(), &index->active.fresh()})
      for (const auto& e : *entries)
        live += index->is_dead(e) ? 0 : e.bytes;
  if (live > 0 && live >= rewrite_limit(bytes))
    return false;
  if (!check_room(active_entries_ * sizeof(table_entry) / 2, write_class::state)) {
    is_active_judged_ = false;
    return false;
  }
  if (auto sealed = poisoned_by(seal()); !sealed)
    return sealed.error();
  return true;
}

/// Spares are the first to go when room is short: before the tail, an alarm or a refusal.
result<bool> store_impl::tidy_segments() {
  if (!segments_)
    return false;
  if (auto synced = segments_->sync_mark(); !synced)
    return synced.error();
  if (is_low(std::max(options_.tail_free_min, 2 * reserved_bytes())))
    return segments_->pool().give_up_spares();
  segments_->pool().keep_spares();
  return false;
}

/// The oldest generation that stays in the tail even when dead. Newer ones hold less than
/// `tail_bytes`.
std::uint64_t store_impl::first_of_tail() const {
  auto first = active_->number();
  auto behind = active_room();
  for (auto each = sealed_.rbegin(); each != sealed_.rend() && behind < options_.tail_bytes;
       ++each) {
    first = each->first;
    behind += each->second.room();
  }
  return first;
}

/// An unreadable generation stays until its partitions have other copies.
/// @returns whether the work was enough for one step; the generation may be gone then
result<bool> store_impl::tidy_one(sealed_generation& generation, std::uint64_t live_limit) {
  auto done = drop_or_keep(generation, live_limit);
  if (done || done.error().code != ec::damaged)
    return done;
  log("cleanup skipped: " + done.error().detail);
  generation.check = false;
  generation.live_when_kept = std::numeric_limits<std::uint64_t>::max();
  return true;
}

result<bool> store_impl::drop_or_keep(sealed_generation& generation, std::uint64_t live_limit) {
  auto found = judge(generation, live_limit);
  if (!found)
    return found.error();
  if (found->keep) {
    generation.check = false;
    generation.needed_when_kept = found->needed;
    generation.live_when_kept = found->live_bytes;
    return found->read_pages;
  }
  generation.check = true;
  if (found->live_bytes > 0) {
    generation.is_emptying = true;
    generation.emptied_pages.insert(found->emptied_pages.begin(), found->emptied_pages.end());
    if (auto moved = move_live(generation, found->live); !moved)
      return moved.error();
    return true;
  }
  if (auto destroyed = destroy(generation); !destroyed)
    return destroyed.error();
  return true;
}

result<store_impl::verdict> store_impl::judge(const sealed_generation& generation,
                                              std::uint64_t live_limit) const {
  verdict found;
  found.keeps_dead = generation.must_go && pressure_ == disk_pressure::none &&
                     generation.where->number() >= first_of_tail();
  const auto number = generation.where->number();
  for (const auto& id : generation.partitions) {
    const auto& index = index_of(id);
    const auto& pages = index.sealed.at(number).pages;
    if (index.damage || !index.checkpointed ||
        pages.back().entries.last > index.checkpointed->index) {
      found.keep = true; // an entry that is not known to be committed keeps its generation
      found.needed = 0;  // nothing was counted
      found.live_bytes = std::numeric_limits<std::uint64_t>::max();
      return found;
    }
    for (const auto& summary : pages)
      found.needed += count_within(index.needed, summary.offsets) +
                      index.needed_pieces.count_in(summary.entries);
  }
  if (generation.needed_when_kept > 0 && found.needed >= generation.needed_when_kept &&
      generation.live_when_kept >= live_limit && !generation.is_emptying) {
    found.keep = true;
    found.live_bytes = generation.live_when_kept;
    return found;
  }
  for (const auto& id : generation.partitions) {
    const auto& index = index_of(id);
    const auto& part = index.sealed.at(number);
    for (const auto& summary : part.pages) {
      if (found.keep || (generation.is_emptying && found.live_bytes >= step_bytes_max))
        return found;
      if (generation.emptied_pages.contains(summary.number))
        continue;
      const auto live_before = found.live_bytes;
      if (auto judged = judge_page(index, part, summary, found); !judged)
        return judged.error();
      if (found.live_bytes == live_before)
        found.emptied_pages.push_back(summary.number);
      found.keep =
          !generation.is_emptying && found.live_bytes > 0 && found.live_bytes >= live_limit;
    }
  }
  return found;
}

result<bool> store_impl::has_newer_copy(const partition_index& index, const sealed_part& part,
                                        log_index of) const {
  for (page_view pages{pages_};;) {
    pages.begin();
    const bool found = index.has_newer_copy(of, part.where->number(), pages);
    if (!pages.misses())
      return found;
    if (auto loaded = pages.load_missing(); !loaded)
      return loaded.error();
  }
}

result<void> store_impl::judge_page(const partition_index& index, const sealed_part& part,
                                    const page_summary& summary, verdict& so_far) const {
  if (!so_far.keeps_dead && !index.is_needed(summary.entries, summary.offsets))
    return {}; // all of it is dead
  const auto entries = read_whole_page(part, summary);
  if (!entries)
    return entries.error();
  so_far.read_pages = true;
  for (const auto& e : *entries) {
    if (index.is_dead(e) &&
        (!so_far.keeps_dead || index.is_erased(e) || index.dropped_at(e.index) != nullptr))
      continue;
    const auto moved = has_newer_copy(index, part, e.index);
    if (!moved)
      return moved.error();
    if (*moved)
      continue;
    if (so_far.live_bytes < step_bytes_max && so_far.live.size() < step_entries_max)
      so_far.live.emplace_back(index.id, e);
    so_far.live_bytes += e.bytes;
  }
  return {};
}

result<void> store_impl::move_live(const sealed_generation& from,
                                   std::span<const std::pair<partition_id, table_entry>> live) {
  std::uint64_t bytes = 0;
  for (const auto& [id, e] : live)
    bytes += e.bytes;
  if (auto room = check_room(bytes / 2, write_class::control); !room) // they are written once
    return room;
  std::vector<entry> moved;
  for (const auto& [id, e] : live) {
    auto content = fetch(id, {from.where, e});
    if (!content)
      return content.error();
    moved.push_back(std::move(*content));
  }
  if (auto sealed = poisoned_by(seal_if_due()); !sealed)
    return sealed;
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
  for (const auto& pin : pins_on(generation))
    pin->revoke(); // before a reader can miss an entry
  auto where = generation.where;
  auto* const spares = segments_ && !may_have_erased(generation) ? &segments_->pool() : nullptr;
  const auto bytes = generation.room();
  removing_bytes_ += bytes;
  forget(number, std::move(books)); // `generation` is gone from here on
  // The record stays until a start finds no files: removed names may return after a power cut.
  remover_.run([this, where = std::move(where), spares, bytes] {
    const auto destroyed = where->destroy(spares);
    removing_bytes_ -= bytes;
    if (!destroyed) {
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
  const bool may_have_moved_dead = sealed_.at(part.where->number()).must_go;
  for (const auto& summary : part.pages) {
    if (!may_have_moved_dead && summary.contiguous() &&
        !index.is_needed(summary.entries, summary.offsets) &&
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
      if (may_have_moved_dead && !index.is_erased(e)) {
        const auto moved = has_newer_copy(index, part, e.index);
        if (!moved)
          return moved.error();
        if (*moved)
          continue;
      }
      add_dropped(books, {{e.index, e.index}, e.previous, e.hash, {e.first_offset, end_offset(e)}},
                  e.message_count);
    }
  }
  return books;
}

} // namespace waybill
