// Compares a leader's messages with the log, and hands out committed entries one by one.
#include "actors/rules/replication/follower_log.hpp"

#include <algorithm>

namespace waybill {

void follower_log::begin(epoch promised, const log_position& end, const log_position& applied) {
  promised_ = promised;
  end_ = end;
  applied_ = applied;
  while (!recent_.empty() && recent_.back().index > end.index)
    recent_.pop_back();
  matched_ = {};
  committed_ = std::max(committed_, applied.index);
}

// ---- A message ----------------------------------------------------------------------------------

follower_log::verdict follower_log::judge(const message& what, const entry_reader& read) const {
  verdict no_match{.answer = replica_answer::kind::earlier, .at = end_};
  if (!what.entries.empty() && what.entries.front().previous != what.previous.hash)
    return no_match; // the message was damaged on its way, and is sent again
  std::vector<log_position> positions;
  positions.reserve(what.entries.size());
  for (const auto& e : what.entries)
    positions.push_back(position_of(e));
  std::optional<failure> unreadable;
  const entry_reader noted = [&](log_index index) {
    auto there = read(index);
    if (!there)
      unreadable = there.error();
    return there;
  };
  const auto found =
      match_entries(promised_, what.leading, what.previous, positions, end_, applied_.index,
                    [&](log_index index) { return position_at(index, noted); });
  if (unreadable)
    return {.at = end_, .unreadable = std::move(unreadable)};
  if (std::holds_alternative<refuse_epoch>(found))
    return {.answer = replica_answer::kind::refused, .at = end_};
  const auto* const accepted = std::get_if<accept_entries>(&found);
  if (!accepted)
    return no_match;
  return {.accepted = *accepted, .at = accepted->last};
}

std::vector<entry> follower_log::take(const accept_entries& how, std::vector<entry> came,
                                      log_index committed) {
  if (how.drop_after)
    while (!recent_.empty() && recent_.back().index > *how.drop_after)
      recent_.pop_back();
  came.erase(came.begin(), came.begin() + static_cast<std::ptrdiff_t>(how.skip));
  recent_.insert(recent_.end(), came.begin(), came.end());
  if (how.drop_after || !came.empty())
    end_ = how.last;
  matched_ = std::max(matched_, how.last.index);
  committed_ = std::max(committed_, std::min(committed, matched_));
  return came;
}

// ---- Looking up entries -------------------------------------------------------------------------

bool follower_log::has(const log_position& what, const entry_reader& read) const {
  return what.index <= applied_.index || position_at(what.index, read) == what;
}

std::optional<log_position> follower_log::position_at(log_index index,
                                                      const entry_reader& read) const {
  if (index == applied_.index)
    return applied_;
  if (index < applied_.index || index > end_.index)
    return std::nullopt;
  if (!recent_.empty() && index >= recent_.front().index)
    return position_of(recent_[index.value - recent_.front().index.value]);
  return position_by(read, index);
}

// ---- Committed entries --------------------------------------------------------------------------

std::optional<entry> follower_log::next_to_apply() {
  const log_index next{applied_.index.value + 1};
  while (!recent_.empty() && recent_.front().index < next)
    recent_.pop_front(); // it was applied from the disk already
  if (recent_.empty() || recent_.front().index > next)
    return std::nullopt;
  auto first = std::move(recent_.front());
  recent_.pop_front();
  applied_ = position_of(first);
  return first;
}

std::span<const entry> follower_log::to_apply_of(std::span<const entry> read) {
  // Where the entries in memory begin, the disk may still have what the leader has replaced.
  const log_index behind{committed_.value + 1};
  const auto end = recent_.empty() ? behind : std::min(recent_.front().index, behind);
  const auto first = std::ranges::find(read, log_index{applied_.index.value + 1}, &entry::index);
  auto last = first;
  for (; last != read.end() && last->index < end && last->index.value == applied_.index.value + 1;
       ++last)
    applied_ = position_of(*last);
  return {first, last};
}

} // namespace waybill
