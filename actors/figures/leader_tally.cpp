// Counts a leader's messages, and times its entries and deliveries.
#include "actors/figures/leader_tally.hpp"

namespace waybill {

namespace {

microseconds span_since(leader_tally::instant then, leader_tally::instant now) {
  return std::chrono::duration_cast<microseconds>(now - then);
}

/// A group of the same name that was made anew counts from nothing.
std::uint64_t grown(const tally& now, const tally& before) {
  return now.count >= before.count ? now.count - before.count : now.count;
}

} // namespace

void leader_tally::stored(log_index up_to, instant now) {
  for (; stored_ < waiting_.size() && next_.value + stored_ <= up_to.value; ++stored_)
    took_.own_disk.add(span_since(waiting_[stored_], now));
}

void leader_tally::committed(log_index up_to, instant now) {
  for (; !waiting_.empty() && next_ <= up_to; ++next_.value) {
    took_.committed.add(span_since(waiting_.front(), now));
    waiting_.pop_front();
    stored_ -= stored_ > 0 ? 1 : 0;
  }
}

void leader_tally::published(const entry& e, bool is_batch) {
  times_.published(offsets_of(e).end, e.stamped);
  if (!is_batch)
    return;
  ++counted_.batches;
  counted_.messages += e.message_count;
  counted_.bytes += e.body.size();
  counted_.prepared += e.kind == entry_kind::prepared ? e.message_count : 0;
}

void leader_tally::decided(const decision_record& effect) {
  for (const auto& each : effect.committed)
    counted_.committed += tally_of(each).count;
  for (const auto& each : effect.rolled_back)
    counted_.rolled_back += tally_of(each).count;
}

void leader_tally::group_expired(const std::string& group) {
  ++counted_.groups_expired;
  groups_.erase(group);
  before_.erase(group);
}

void leader_tally::delivered(consumer_id who, wall_time published, std::uint64_t first,
                             std::uint64_t again, wall_time now) {
  const auto found = groups_of_.find(who);
  if (found == groups_of_.end())
    return;
  auto& group = groups_[found->second];
  group.first += first;
  group.again += again;
  if (first > 0)
    took_.delivered.add(now - published, first);
}

void leader_tally::settled(std::span<const offset_range> acknowledged, wall_time now) {
  for (const auto& range : acknowledged)
    times_.each(range, [&](wall_time published, std::uint64_t count) {
      took_.settled.add(now - published, count);
    });
}

group_counters leader_tally::of(const std::string& group, const group_counts& counts) const {
  const auto own = groups_.find(group);
  auto all = own == groups_.end() ? group_counters{} : own->second;
  const auto known = before_.find(group);
  const auto before = known == before_.end() ? group_counts{} : known->second;
  all.acknowledged = grown(counts.acked, before.acked);
  all.filtered = grown(counts.filtered, before.filtered);
  all.redriven = grown(counts.redriven, before.redriven);
  all.purged = grown(counts.purged, before.purged);
  return all;
}

} // namespace waybill
