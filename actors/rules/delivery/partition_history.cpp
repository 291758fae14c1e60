// History is one offset and its gaps. The times of settlement are samples.
#include "actors/rules/delivery/partition_history.hpp"

#include "actors/rules/delivery/offset_ranges.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

partition_history::partition_history(const history_snapshot& from)
    : from_{from.from}, gaps_{from.gaps}, purged_{from.purged}, marks_{from.settled},
      cut_before_{from.cut_before} {}

history_snapshot partition_history::snapshot() const {
  return {from_, gaps_.ranges(), marks_, purged_.ranges(), cut_before_};
}

/// Purged messages are no gaps, since a restore makes them history again.
void partition_history::begin(const offset_set& gone, message_offset next) {
  const offset_set released{without(gone.ranges(), purged_.ranges())};
  from_ = std::min(released.floor(), next);
  gaps_ = offset_set{released.inside({*from_, next})};
}

void partition_history::advance(message_offset to) {
  if (!from_ || to <= *from_)
    return;
  from_ = to;
  gaps_.remove({message_offset{}, to});
  std::erase_if(marks_, [to](const settle_mark& each) { return each.end < to; });
}

void partition_history::end() {
  from_.reset();
  gaps_ = {};
  marks_.clear();
  cut_before_ = {};
}

std::vector<offset_range> partition_history::ranges(message_offset next) const {
  if (!from_)
    return {};
  return without(gaps_.outside({*from_, next}), purged_.inside({*from_, next}));
}

message_offset partition_history::first_from(message_offset offset) const {
  auto first = std::max(offset, from_.value_or(offset));
  while (gaps_.contains(first) || purged_.contains(first))
    first = purged_.first_outside(gaps_.first_outside(first));
  return first;
}

/// Without its mark, a message counts as settled at the next one. The mark that goes is the one
/// whose loss matters least for its age.
void partition_history::note_settled(const settle_mark& mark) {
  unsettle(mark.end);
  if (!marks_.empty() && marks_.back().end == mark.end)
    return;
  marks_.push_back(mark);
  if (marks_.size() <= marks_max)
    return;
  const auto weight = [&](std::size_t i) {
    const auto age = mark.at - marks_[i + 1].at + std::chrono::seconds{1};
    return (marks_[i + 1].at - marks_[i - 1].at) * 1'024 / age;
  };
  std::size_t least = 1;
  for (std::size_t i = 2; i + 1 < marks_.size(); ++i)
    least = weight(i) < weight(least) ? i : least;
  marks_.erase(marks_.begin() + static_cast<std::ptrdiff_t>(least));
}

void partition_history::unsettle(message_offset first) {
  const auto beyond = std::ranges::lower_bound(marks_, first, {}, &settle_mark::end);
  if (beyond == marks_.end())
    return;
  beyond->end = first;
  marks_.erase(beyond + 1, marks_.end());
}

message_offset partition_history::settled_at(wall_time then) const {
  const auto later = std::ranges::upper_bound(marks_, then, {}, &settle_mark::at);
  return later == marks_.begin() ? message_offset{} : std::prev(later)->end;
}

void partition_history::merge_purged(message_offset unneeded_end) {
  if (purged_.range_count() <= purged_ranges_exact)
    return;
  if (const auto early = purged_.inside({message_offset{}, unneeded_end}); !early.empty())
    purged_.add({early.front().first, early.back().end});
}

} // namespace waybill
