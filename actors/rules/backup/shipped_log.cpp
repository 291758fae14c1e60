// Joins runs of entries into a log, and derives the gaps between them.
#include "actors/rules/backup/shipped_log.hpp"

#include <algorithm>

namespace waybill {

log_run run_of(std::span<const entry> entries) {
  const auto& first = entries.front();
  const auto& last = entries.back();
  return {{{log_index{first.index.value - 1}, first.written, first.previous},
           first.first_offset,
           first.stamped},
          {position_of(last), offsets_of(last).end, last.stamped}};
}

log_point point_of(const partition_snapshot& state) {
  return {state.at, state.next_offset, state.last_stamp};
}

std::string shipped_log::objection_to(const log_run& run) const {
  const auto& from = run.from; // clang 14, which builds the fuzzer, captures no structured binding
  const auto& to = run.to;
  const auto objection = [&](const char* text) {
    return "the log after entry " + std::to_string(from.at.index.value) + " " + text + " entry " +
           std::to_string(end_.at.index.value);
  };
  if (from.at.index < end_.at.index || to.at.index <= end_.at.index ||
      to.at.index < from.at.index || (run.count() == 0 && from != to))
    return objection("does not come after");
  const bool is_adjacent = from.at.index == end_.at.index;
  if (is_adjacent && from.at.hash != end_.at.hash)
    return objection("does not continue the chain of");
  if (from.next_offset < end_.next_offset || to.next_offset < from.next_offset ||
      (is_adjacent && from.next_offset != end_.next_offset))
    return objection("does not continue the offsets of");
  if (from.at.written < end_.at.written || from.stamped < end_.stamped)
    return objection("is older than");
  return {};
}

void shipped_log::append(const log_run& run) {
  const auto& from = run.from;
  if (from.at.index > end_.at.index) {
    // A state at the end of a gap must not come to lie inside a longer one.
    if (gaps_.empty() || gaps_.back().entries.last != end_.at.index || state_ == end_.at.index)
      gaps_.push_back(
          {{log_index{end_.at.index.value + 1}, {}}, end_.at.hash, {}, {end_.next_offset, {}}});
    auto& gap = gaps_.back();
    gap.entries.last = from.at.index;
    gap.after = from.at.hash;
    gap.offsets.end = from.next_offset;
  }
  end_ = run.to;
}

bool shipped_log::lacks_for(const checkpoint& state) const {
  const auto at = state.state.at.index;
  const piece_entries pieces{state.state.compaction};
  return std::ranges::any_of(gaps_, [&](const dropped_range& gap) {
    if (gap.entries.last > at)
      return gap.entries.first <= at;
    if (pieces.count_in(gap.entries) > 0)
      return true;
    const auto needed =
        std::ranges::upper_bound(state.needed, gap.offsets.first, {}, &offset_range::end);
    return gap.offsets.first < gap.offsets.end && needed != state.needed.end() &&
           needed->first < gap.offsets.end;
  });
}

dropped_books shipped_log::gaps_up_to(log_index index) const {
  dropped_books books;
  for (const auto& gap : gaps_) {
    if (gap.entries.last > index)
      break;
    if (books.ranges.empty() ||
        books.ranges.back().entries.last.value + 1 != gap.entries.first.value)
      books.ranges.push_back(gap);
    auto& joined = books.ranges.back();
    joined.entries.last = gap.entries.last;
    joined.after = gap.after;
    joined.offsets.end = gap.offsets.end;
    books.messages += gap.offsets.end.value - gap.offsets.first.value;
  }
  return books;
}

log_index shipped_log::last_missing() const {
  return gaps_.empty() ? log_index{} : gaps_.back().entries.last;
}

} // namespace waybill
