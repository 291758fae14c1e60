// What only the store knows of a partition's view. It changes without the leader's knowledge.
#pragma once

#include "actors/figures/partition_figures.hpp"
#include "actors/rules/delivery/offset_ranges.hpp"
#include "actors/rules/serving/partition_view.hpp"
#include "storage/store.hpp"

#include <algorithm>
#include <optional>

namespace waybill {

struct log_extent {
  std::optional<message_offset> first{};  ///< none: the log has no message, or cannot be read
  std::optional<std::uint64_t> dropped{}; ///< messages; none: the store has no such log
  std::uint64_t carried = 0;              ///< in pieces, whose other offsets count as dropped

  /// May read a page of a table of contents. Any thread.
  [[nodiscard]] static log_extent read(const store& data, partition_id partition) {
    auto found = read_counts(data, partition);
    if (const auto first = data.first_message(partition, message_offset{}); first && *first)
      found.first = std::min(found.first.value_or(**first), **first);
    return found;
  }
  /// Reads no disk, so `first` is not valid. Any thread.
  [[nodiscard]] static log_extent read_counts(const store& data, partition_id partition) {
    log_extent found;
    const auto dropped = data.dropped(partition);
    if (!dropped)
      return found;
    offset_ranges gone;
    for (const auto& each : dropped->ranges)
      gone.push_back(each.offsets);
    for (const auto& each : data.pieces(partition)) {
      gone.push_back(each.offsets);
      found.carried += each.carried.count;
      found.first = std::min(found.first.value_or(each.offsets.first), each.offsets.first);
    }
    found.dropped = tally_of(to_set(std::move(gone))).count;
    return found;
  }
  /// @param view as `partition_figures::view`
  void add_to(partition_view& view) const {
    view.first = first.value_or(view.next);
    view.held = uncompacted_of(view.held) + carried;
  }
  /// The stored messages, and their size in one replica. @pre the leader has reported a view
  [[nodiscard]] log_volume stored(const partition_figures& of) const {
    const auto uncompacted = uncompacted_of(of.view->held);
    return {uncompacted + carried, of.view->compaction.bytes + of.bytes_of_newest(uncompacted)};
  }
  /// @param confirmed messages, ever
  [[nodiscard]] std::uint64_t uncompacted_of(std::uint64_t confirmed) const {
    return confirmed - std::min(confirmed, dropped.value_or(confirmed));
  }
};

} // namespace waybill
