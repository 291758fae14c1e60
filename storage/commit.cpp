// The group commit: a frame of a segment, or in format version 1 a batch of the generation's
// database. Source: docs/internals/storage.md.
#include "storage/store_impl.hpp"

namespace waybill {

result<void> store_impl::reserve(std::uint64_t bytes) {
  if (!segments_)
    return {};
  if (auto reserved = poisoned_by(segments_->reserve(bytes)); !reserved)
    return reserved;
  next_sequence_ = segments_->end();
  return {};
}

result<void> store_impl::prepare_commit(std::span<const entry> entries) {
  const auto bytes = frame_bytes({std::nullopt, entries});
  if (!is_active_at_its_end() && has_ample_room(bytes))
    return reserve(bytes);
  if (auto room = check_room(bytes, entries); !room)
    return room;
  if (auto sealed = poisoned_by(seal_if_due()); !sealed)
    return sealed;
  return reserve(bytes);
}

result<void> store_impl::write_active(generation_batch& batch) {
  auto written = active_->write(batch);
  if (written || written.error().code == ec::storage_failed)
    return written;
  return failure{ec::storage_failed, written.error().detail + "; it accepts no more writes"};
}

result<store_impl::sequences> store_impl::commit_to_database(const frame_content& content) {
  generation_batch batch;
  auto& places = database_sequences_;
  places.clear();
  std::string bytes;
  for (const auto& e : content.entries) {
    bytes.clear();
    encode_entry(e, bytes);
    places.push_back(next_sequence_++);
    batch.put(places.back(), bytes);
  }
  if (content.cut) {
    for (const auto& e : index_of(content.cut->partition).active.fresh())
      if (e.index > content.cut->keep)
        batch.remove(e.sequence);
    batch.put_last_sequence(next_sequence_ - 1);
  }
  if (auto written = write_active(batch); !written)
    return written.error();
  return sequences{places};
}

result<store_impl::sequences> store_impl::commit(const frame_content& content) {
  auto places = segments_ ? segments_->write(content) : commit_to_database(content);
  if (segments_)
    next_sequence_ = segments_->end();
  if (!places)
    return poison(places.error());
  std::uint64_t bytes = 0;
  for (const auto& e : content.entries)
    bytes += entry_header_bytes + e.body.size();
  active_bytes_ += bytes;
  active_entries_ += content.entries.size();
  const std::lock_guard lock{mutex_};
  shown_active_room_ = active_room();
  ++counters_.syncs;
  counters_.bytes_written += bytes;
  return places;
}

void store_impl::index_entries(std::span<const entry> entries, const sequences& places) {
  const std::lock_guard lock{mutex_};
  for (auto place = places.begin(); const auto& e : entries) {
    auto& index = index_of(e.partition);
    index.active.append(describe(e, *place++));
    index.last = position_of(e);
    index.next_offset = offsets_of(e).end;
    index.last_stamp = e.stamped;
  }
  counters_.entries_written += entries.size();
}

result<void> store_impl::append(std::span<const entry> entries) {
  const auto places = commit({std::nullopt, entries});
  if (!places)
    return places.error();
  index_entries(entries, *places);
  prepare_next();
  return {};
}

result<void> store_impl::past_return(result<void> outcome) {
  if (outcome)
    return outcome;
  return poison({ec::storage_failed, outcome.error().detail});
}

} // namespace waybill
