// Sealing the active generation: its table of contents is on the disk before the next one takes
// entries.
#include "storage/store_impl.hpp"

#include "storage/model/assert.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

std::uint64_t store_impl::active_room() const {
  return active_->segments() ? next_sequence_ - active_first_sequence_ : active_bytes_;
}

/// Dead bytes are freed by rewriting the live ones of their generation. So generations get smaller
/// as the disk fills: the room that the small ones give back serves to empty the larger ones.
bool store_impl::is_active_too_large() const {
  constexpr std::uint64_t smallest_bytes = 8u << 20;
  const auto bytes = active_room();
  return bytes >= smallest_bytes && bytes >= room_for(write_class::payload) / 2;
}

bool store_impl::is_active_at_its_end() const {
  return active_room() >= options_.generation_bytes ||
         active_entries_ >= options_.generation_entries || active_->is_hurt();
}

result<void> store_impl::seal_if_due() {
  if (!is_active_at_its_end() && !is_active_too_large())
    return {};
  return seal();
}

table_of_contents store_impl::build_table(generation_batch& batch) const {
  table_of_contents table;
  table.last_sequence = next_sequence_ - 1;
  std::uint32_t number = 0;
  for (const auto* index : indexes()) {
    if (index->active.size() == 0)
      continue;
    auto& pages = table.partitions[index->id];
    const auto entries = index->active.all();
    for (std::size_t at = 0; at < entries.size(); at += page_entries_max) {
      const auto count = std::min(page_entries_max, entries.size() - at);
      const auto piece = std::span{entries}.subspan(at, count);
      const auto encoded = encode_page(piece);
      batch.put_page(number, encoded);
      pages.push_back(summarise(piece, number, encoded));
      ++number;
    }
  }
  batch.put_table(encode_table(table));
  return table;
}

result<void> store_impl::seal() {
  generation_batch batch;
  auto table = build_table(batch);
  if (auto written = write_active(batch); !written)
    return written;
  auto next = take_next();
  if (!next)
    return next.error();
  generation_record sealed{
      generation_state::sealed, active_first_sequence_, next_sequence_, {}, active_->kind()};
  for (const auto& [id, pages] : table.partitions)
    sealed.parts.push_back({id, {pages.front().entries.first, pages.back().entries.last}});
  state_batch small;
  small.put_generation(active_->number(), sealed);
  small.put_generation((*next)->number(), begun_record(**next));
  if (auto written = state_->commit(small); !written)
    return written;
  retire_active(std::move(table), std::move(*next));
  if (segments_)
    segments_->begin(*active_->segments(), next_sequence_);
  return {};
}

void store_impl::retire_active(table_of_contents table, generation_ptr next) {
  std::lock_guard lock{mutex_};
  auto& sealed = sealed_[active_->number()];
  sealed.where = active_;
  sealed.first_sequence = active_first_sequence_;
  sealed.end_sequence = next_sequence_;
  sealed.bytes = active_bytes_;
  sealed.has_ended = std::exchange(active_has_ended_, false);
  for (auto& [id, pages] : table.partitions) {
    auto& index = index_of(id);
    index.active = {};
    index.sealed[active_->number()] = {active_, std::move(pages)};
    sealed.partitions.insert(id);
  }
  make_active(std::move(next));
}

generation_record store_impl::begun_record(const generation& next) const {
  const auto first = next.segments() ? padded_to_block(next_sequence_) : next_sequence_;
  return {generation_state::begun, first, 0, {}, next.kind()};
}

void store_impl::make_active(generation_ptr next) {
  active_first_sequence_ = next_sequence_ = begun_record(*next).first_sequence;
  active_ = std::move(next);
  active_bytes_ = shown_active_room_ = 0;
  active_entries_ = 0;
}

void store_impl::prepare_next() {
  const bool half_full = 2 * active_room() >= options_.generation_bytes ||
                         2 * active_entries_ >= options_.generation_entries;
  if (next_.valid() || !half_full)
    return;
  next_ = preparer_.ask([this, number = active_->number() + 1] {
    return generation::create(levels_, open_, directory_->journal(), number);
  });
}

result<generation_ptr> store_impl::take_next() {
  if (!next_.valid())
    return generation::create(levels_, open_, directory_->journal(), active_->number() + 1);
  return next_.get();
}

} // namespace waybill
