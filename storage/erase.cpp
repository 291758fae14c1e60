// Finds the generations that still have the bytes of deleted messages. tidy.cpp then empties them.
// Source: docs/internals/storage.md.
#include "storage/store_impl.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

std::vector<offset_range> store_impl::erased(partition_id partition) const {
  const std::lock_guard lock{mutex_};
  const auto index = partitions_.find(partition);
  return index == partitions_.end() ? std::vector<offset_range>{} : index->second.space.erased;
}

bool store_impl::is_erased(const entry& which) const {
  const std::lock_guard lock{mutex_};
  const auto index = partitions_.find(which.partition);
  return index != partitions_.end() && has_any_of(which, index->second.space.erased) &&
         index->second.is_dead(describe(which, 0));
}

void store_impl::begin_erasing() {
  erasing_from_ = 0;
  state_->hurry_compaction();
  if (std::exchange(spares_may_have_erased_, false) && segments_)
    segments_->pool().give_up_spares();
}

bool store_impl::has_erased_in_active() const {
  for (const auto& [id, index] : partitions_) {
    if (index.space.erased.empty())
      continue;
    const auto is_gone = [&of = index](const table_entry& e) { return of.is_erased(e); };
    if (std::ranges::any_of(index.active.fresh(), is_gone) ||
        std::ranges::any_of(index.active.moved(), is_gone))
      return true;
  }
  return active_has_ended_;
}

bool store_impl::may_have_erased(const sealed_generation& generation) const {
  for (const auto& id : generation.partitions) {
    const auto& index = index_of(id);
    for (const auto& summary : index.sealed.at(generation.where->number()).pages)
      if (index.has_erased(summary.entries, summary.offsets))
        return true;
  }
  return generation.has_ended;
}

result<bool> store_impl::has_erased(const sealed_generation& generation) const {
  if (generation.has_ended)
    return true;
  for (const auto& id : generation.partitions) {
    const auto& index = index_of(id);
    const auto& part = index.sealed.at(generation.where->number());
    for (const auto& summary : part.pages) {
      if (!index.has_erased(summary.entries, summary.offsets))
        continue;
      const auto entries = read_whole_page(part, summary);
      if (!entries)
        return entries.error();
      if (std::ranges::any_of(*entries, [&index](const auto& e) { return index.is_erased(e); }))
        return true;
    }
  }
  return false;
}

/// The active generation is sealed first, so that no live entry is rewritten twice.
result<bool> store_impl::find_erased() {
  if (!erasing_from_)
    return false;
  if (*erasing_from_ == 0 && has_erased_in_active() &&
      check_room(active_entries_ * sizeof(table_entry), write_class::payload))
    if (auto sealed = poisoned_by(seal()); !sealed)
      return sealed.error();
  const auto next = std::find_if(sealed_.lower_bound(*erasing_from_), sealed_.end(),
                                 [this](const auto& each) { return may_have_erased(each.second); });
  if (next == sealed_.end()) {
    erasing_from_.reset();
    return false;
  }
  erasing_from_ = next->first + 1;
  const auto found = has_erased(next->second);
  if (!found)
    log("erasing skipped: " + found.error().detail);
  else if (*found)
    next->second.must_go = next->second.check = true;
  return true;
}

} // namespace waybill
