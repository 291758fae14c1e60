// What the journal's space is used for, estimated from memory. Any thread; the lock is held for one
// sealed generation, or for a few entries of the active one. Source: docs/internals/storage.md.
#include "storage/store_impl.hpp"

#include <algorithm>
#include <cmath>

namespace waybill {
namespace {

/// Entries of the active generation that are estimated together.
constexpr std::size_t run_entries_max = 256;

/// Sums up one replica's share of a generation.
class share_sum {
public:
  /// @param filled_from null: the replica is whole
  share_sum(const partition_index& index, const checkpoint* filled_from,
            generation_usage::share& to)
      : needed_{filled_from != nullptr ? filled_from->needed : index.needed},
        space_{filled_from != nullptr ? filled_from->state.space : index.space},
        pieces_{filled_from != nullptr ? filled_from->state.compaction.pieces : index.pieces},
        to_{to} {
    if (filled_from != nullptr) {
      covered_ = filled_from->state.at.index;
      covered_end_ = filled_from->state.next_offset;
    } else if (index.checkpointed && !index.damage) {
      covered_ = index.checkpointed->index;
      covered_end_ = index.checkpointed_end;
    }
  }

  void add(const page_summary& run) {
    if (run.entries.first > covered_) {
      to_.firm_bytes += run.bytes;
      return cover(run.offsets);
    }
    const auto bytes = run.bytes - std::min(run.bytes, add_pieces(run.entries));
    const auto found = count(run.offsets);
    // A run of rewritten entries spans messages that lie elsewhere.
    const auto all =
        std::max({run.messages, found.firm + found.history + found.trash, std::uint64_t{1}});
    const auto part = [bytes, all](std::uint64_t messages) {
      return static_cast<std::uint64_t>(std::ceil(
          static_cast<double>(bytes) * static_cast<double>(messages) / static_cast<double>(all)));
    };
    const auto uncovered = run.entries.last > covered_ ? std::uint64_t{entry_header_bytes} : 0;
    to_.firm_bytes += std::max(part(found.firm), uncovered);
    to_.history_bytes += part(found.history);
    // A batch stays whole, and a filter may leave a message of the trash in each.
    const auto batch = std::max<std::uint64_t>(run.messages / std::max(run.count, 1U), 1);
    const auto around = trash_ranges_in(run.offsets) * (batch - 1);
    to_.trash_bytes += part(std::min(found.trash + around, all - found.firm - found.history));
    to_.history_end = std::max(to_.history_end, found.history_end);
    cover(run.offsets);
  }

private:
  struct counts {
    std::uint64_t firm = 0, history = 0, trash = 0;
    message_offset history_end{};
  };

  [[nodiscard]] counts count(const offset_range& offsets) const {
    counts found;
    if (offsets.end > covered_end_)
      found.firm = offsets.end.value - std::max(offsets.first, covered_end_).value;
    auto range = std::ranges::upper_bound(needed_, offsets.first, {}, &offset_range::end);
    for (; range != needed_.end() && range->first < offsets.end; ++range) {
      const offset_range here{std::max(range->first, offsets.first),
                              std::min(range->end, offsets.end)};
      const auto all = here.end.value - here.first.value;
      const auto history = count_within(space_.history, here);
      const auto trash = count_within(space_.trash, here);
      found.history += history;
      found.trash += trash;
      found.firm += all - std::min(all, history + trash);
      if (history == 0)
        continue;
      const auto behind =
          std::ranges::lower_bound(space_.history, here.end, {}, &offset_range::first);
      found.history_end = std::min(std::prev(behind)->end, here.end);
    }
    return found;
  }

  [[nodiscard]] std::uint64_t trash_ranges_in(const offset_range& offsets) const {
    const auto first =
        std::ranges::upper_bound(space_.trash, offsets.first, {}, &offset_range::end);
    const auto end =
        std::ranges::lower_bound(first, space_.trash.end(), offsets.end, {}, &offset_range::first);
    return offsets.first < offsets.end ? static_cast<std::uint64_t>(end - first) : 0;
  }

  /// @returns their bytes
  std::uint64_t add_pieces(const index_range& entries) {
    std::uint64_t bytes = 0;
    for (const auto& each : pieces_) {
      if (each.entry < entries.first || each.entry > entries.last)
        continue;
      const auto& [first, end] = each.offsets;
      const bool is_history = count_within(space_.history, each.offsets) == end.value - first.value;
      (is_history ? to_.history_bytes : to_.firm_bytes) += each.stored_bytes;
      if (is_history)
        to_.history_end = std::max(to_.history_end, end);
      bytes += each.stored_bytes;
      cover(each.offsets);
    }
    return bytes;
  }

  void cover(const offset_range& offsets) {
    if (to_.offsets.first == to_.offsets.end)
      to_.offsets = offsets;
    else if (offsets.first < offsets.end)
      to_.offsets = {std::min(to_.offsets.first, offsets.first),
                     std::max(to_.offsets.end, offsets.end)};
  }

  const std::vector<offset_range>& needed_;
  const space_snapshot& space_;
  const std::vector<piece_summary>& pieces_;
  log_index covered_{};
  message_offset covered_end_{};
  generation_usage::share& to_;
};

const checkpoint* filled_from(const std::map<partition_id, filling>& fillings, partition_id id) {
  const auto found = fillings.find(id);
  return found == fillings.end() ? nullptr : &found->second.plan.up_to();
}

/// Sums up the run that begins at `at`, if there is one.
bool add_run(const std::vector<table_entry>& entries, std::size_t at, share_sum& sum) {
  if (at >= entries.size())
    return false;
  const auto run = std::span{entries}.subspan(at, std::min(run_entries_max, entries.size() - at));
  page_summary summary;
  summary.count = static_cast<std::uint32_t>(run.size());
  summary.entries = {run.front().index, run.back().index};
  summary.offsets = {run.front().first_offset, end_offset(run.back())};
  for (const auto& e : run) {
    summary.messages += e.message_count;
    summary.bytes += e.bytes;
  }
  sum.add(summary);
  return true;
}

void add_share(generation_usage& to, const generation_usage::share& share) {
  if (share.firm_bytes + share.history_bytes + share.trash_bytes > 0)
    to.shares.push_back(share);
}

/// Tidying has read the entries, and so knows better than the estimate.
void raise_to(generation_usage& used, std::uint64_t live_bytes) {
  std::uint64_t estimate = 0;
  for (const auto& each : used.shares)
    estimate += each.firm_bytes + each.history_bytes + each.trash_bytes;
  if (estimate >= live_bytes || live_bytes > used.bytes)
    return;
  const auto factor = static_cast<double>(live_bytes) / static_cast<double>(estimate);
  for (auto& each : used.shares)
    for (auto* const bytes : {&each.firm_bytes, &each.history_bytes, &each.trash_bytes})
      *bytes = static_cast<std::uint64_t>(std::ceil(static_cast<double>(*bytes) * factor));
}

} // namespace

std::vector<generation_usage> store_impl::usage() const {
  std::vector<generation_usage> all;
  if (const auto loose = removing_bytes_ + (segments_ ? segments_->pool().spare_bytes() : 0);
      loose > 0)
    all.push_back({.bytes = loose});
  std::uint64_t from = 0;
  while (auto next = usage_of_sealed(from))
    all.push_back(*std::move(next));
  all.push_back(usage_of_active());
  return all;
}

/// Of the first one at or after `from`, which moves behind it.
std::optional<generation_usage> store_impl::usage_of_sealed(std::uint64_t& from) const {
  const std::lock_guard lock{mutex_};
  const auto found = sealed_.lower_bound(from);
  if (found == sealed_.end())
    return std::nullopt;
  from = found->first + 1;
  generation_usage used{.bytes = found->second.room()};
  std::uint64_t needed = 0;
  for (const auto& id : found->second.partitions) {
    const auto& index = index_of(id);
    generation_usage::share share{.partition = id};
    share_sum sum{index, filled_from(fillings_, id), share};
    for (const auto& summary : index.sealed.at(found->first).pages) {
      sum.add(summary);
      needed += count_within(index.needed, summary.offsets) +
                index.needed_pieces.count_in(summary.entries);
    }
    add_share(used, share);
  }
  if (needed > 0 && needed == found->second.needed_when_kept && !found->second.is_emptying)
    raise_to(used, found->second.live_when_kept);
  return used;
}

generation_usage store_impl::usage_of_active() const {
  generation_usage used;
  std::vector<partition_id> ids;
  {
    const std::lock_guard lock{mutex_};
    used.bytes = shown_active_room_;
    for (const auto* index : indexes())
      if (index->active.size() > 0)
        ids.push_back(index->id);
  }
  for (const auto id : ids) {
    generation_usage::share share{.partition = id};
    for (std::size_t at = 0;; at += run_entries_max) {
      const std::lock_guard lock{mutex_};
      if (!partitions_.contains(id) && !fillings_.contains(id))
        break;
      const auto& index = index_of(id);
      share_sum sum{index, filled_from(fillings_, id), share};
      const bool has_moved = add_run(index.active.moved(), at, sum);
      if (!add_run(index.active.fresh(), at, sum) && !has_moved)
        break;
    }
    add_share(used, share);
  }
  return used;
}

} // namespace waybill
