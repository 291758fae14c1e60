// Drops a log's tail. A tail that lies only in the active generation goes in the same commit
// that writes its replacement. Otherwise the tail goes from the top down, each generation synced
// before the next, and the replacement is written last. A crash leaves the old tail, a shorter one,
// or the new one. Source: docs/internals/storage.md.
#include "storage/store_impl.hpp"

#include "storage/model/assert.hpp"
#include "storage/model/bytes.hpp"

#include <algorithm>

namespace waybill {

result<void> store_impl::truncate(partition_id partition, log_index keep,
                                  std::span<const entry> replacement) {
  if (auto fine = usable(); !fine)
    return fine;
  const auto found = partitions_.find(partition);
  if (found == partitions_.end())
    return failure{ec::unknown_partition,
                   "this node has no replica of partition " + name_of(partition)};
  auto& index = found->second;
  if (index.damage)
    return *index.damage;
  WAYBILL_ASSERT(keep <= index.last.index);
  WAYBILL_ASSERT(!index.checkpointed || keep >= index.checkpointed->index);
  const auto place = place_of_cut(index, keep);
  if (!place)
    return poison(place.error());
  for (const auto& e : replacement)
    WAYBILL_ASSERT(e.partition == partition);
  check_chain(replacement, place->end);
  const auto bytes = frame_bytes({std::nullopt, replacement}) + journal_block_bytes; // and the cut
  if (auto room = check_room(bytes, replacement); !room)
    return room;

  std::vector<std::uint64_t> reached; // sealed generations, the newest first
  for (auto part = index.sealed.rbegin(); part != index.sealed.rend(); ++part)
    if (part->second.pages.back().entries.last > keep)
      reached.push_back(part->first);
  if (reached.empty())
    return cut_active(index, *place, replacement);
  if (auto room = reserve(bytes); !room)
    return room;
  end_log_at(index, *place); // readers see the tail no more
  if (auto cut = past_return(cut_active(index, *place, {})); !cut)
    return cut;
  for (const auto number : reached)
    if (auto cut = cut_sealed(index, number, keep); !cut)
      return cut.error().code == ec::storage_failed ? poison(cut.error())
                                                    : give_up(index, cut.error());
  return past_return(cut_active(index, *place, replacement));
}

result<store_impl::cut_place> store_impl::place_of_cut(const partition_index& index,
                                                       log_index keep) const {
  if (keep.value == 0)
    return cut_place{};
  if (keep == index.last.index)
    return cut_place{{index.last, index.next_offset}, index.last_stamp};
  const auto kept = entry_at(index.id, keep);
  if (!kept)
    return kept.error();
  if (*kept)
    return cut_place{{position_of(**kept), offsets_of(**kept).end}, (*kept)->stamped};
  // A dropped `keep` must be the checkpoint's position, because no later entry is ever dropped.
  WAYBILL_ASSERT(index.checkpointed && index.checkpointed->index == keep);
  const auto stored = state_->read_checkpoint(index.id);
  if (!stored)
    return stored.error();
  WAYBILL_ASSERT(stored->has_value());
  const auto& state = (*stored)->state;
  return cut_place{{state.at, state.next_offset}, state.last_stamp};
}

void store_impl::end_log_at(partition_index& index, const cut_place& place) {
  std::lock_guard lock{mutex_};
  index.last = place.end.last;
  index.next_offset = place.end.next_offset;
  index.last_stamp = place.last_stamp;
}

failure store_impl::give_up(partition_index& index, const failure& why) {
  std::lock_guard lock{mutex_};
  index.damage = {ec::damaged, why.detail};
  return *index.damage;
}

result<void> store_impl::cut_active(partition_index& index, const cut_place& place,
                                    std::span<const entry> replacement) {
  const auto keep = place.end.last.index;
  frame_content content{std::nullopt, replacement};
  if (const auto& fresh = index.active.fresh(); !fresh.empty() && fresh.back().index > keep)
    content.cut = {index.id, keep, place.end.last.hash};
  if (!content.cut && replacement.empty())
    return {};
  const auto places = commit(content);
  if (!places)
    return places.error();
  end_log_at(index, place);
  {
    std::lock_guard lock{mutex_};
    index.active.cut_after(keep);
  }
  index_entries(replacement, *places);
  return {};
}

result<void> store_impl::cut_sealed(partition_index& index, std::uint64_t number, log_index keep) {
  auto& generation = sealed_.at(number);
  const auto& part = index.sealed.at(number);
  table_of_contents table;
  table.last_sequence = generation.end_sequence - 1;
  std::uint32_t next_page = 0;
  for (const auto& id : generation.partitions) {
    const auto& pages = table.partitions[id] = index_of(id).sealed.at(number).pages;
    for (const auto& each : pages)
      next_page = std::max(next_page, each.number + 1);
  }
  auto& pages = table.partitions.at(index.id);
  generation_batch batch;
  std::uint64_t bytes_cut = 0;
  while (!pages.empty() && pages.back().entries.last > keep) {
    const auto summary = pages.back();
    auto entries = read_whole_page(part, summary);
    if (!entries)
      return entries.error();
    pages.pop_back();
    batch.remove_page(summary.number);
    for (; !entries->empty() && entries->back().index > keep; entries->pop_back()) {
      if (!generation.where->segments()) // in segments only what the table lists counts
        batch.remove(entries->back().sequence);
      bytes_cut += entries->back().bytes;
    }
    if (entries->empty())
      continue;
    const auto encoded = encode_page(*entries); // a new number, so that no number's content changes
    batch.put_page(next_page, encoded);
    pages.push_back(summarise(*entries, next_page, encoded));
  }
  if (pages.empty())
    table.partitions.erase(index.id);
  batch.put_table(encode_table(table));
  if (auto written = generation.where->replace_table(batch); !written)
    return written;
  std::lock_guard lock{mutex_};
  generation.bytes -= bytes_cut;
  generation.check = true;
  if (const auto rest = table.partitions.find(index.id); rest != table.partitions.end()) {
    index.sealed.at(number).pages = std::move(rest->second);
    return {};
  }
  index.sealed.erase(number);
  generation.partitions.erase(index.id);
  return {};
}

} // namespace waybill
