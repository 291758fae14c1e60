// Decides when dead letters are counted again, and from where.
#include "actors/figures/letter_count.hpp"

#include "actors/rules/delivery/reason_shape.hpp"

#include <algorithm>

namespace waybill {

void reason_table::add(const reason_count& more) {
  auto name = std::pair{more.why, more.shape};
  if (rows_.size() >= shapes_max_ && !rows_.contains(name))
    name.second.reset();
  letters_ += more.letters;
  const auto [at, is_new] = rows_.try_emplace(name, more);
  auto& row = at->second;
  if (is_new) {
    row.shape = std::move(name.second);
    return;
  }
  row.letters += more.letters;
  row.first = std::min(row.first, more.first);
  row.last = std::max(row.last, more.last);
}

std::vector<reason_count> reason_table::rows() const {
  std::vector<reason_count> all;
  all.reserve(rows_.size());
  for (const auto& [name, each] : rows_)
    all.push_back(each);
  std::ranges::stable_sort(all, std::greater{}, &reason_count::letters);
  return all;
}

/// No dead letter has gone since the last walk began, and no message has been opened again.
bool letter_count::has_only_grown(const group_view& group) const {
  const auto& before = last_->group;
  return group.start == before.start && group.floor >= before.floor &&
         group.counts.reopened == before.counts.reopened &&
         group.counts.dead.count >= before.counts.dead.count &&
         group.counts.dead.count - group.dead_held == before.counts.dead.count - before.dead_held;
}

/// A group that was made anew may look like one that has grown. Its sum then gives it away.
bool letter_count::is_current(const group_view& group) const {
  return last_ && has_only_grown(group) && group.counts.dead == last_->group.counts.dead &&
         (last_->is_whole || last_->all.letters() == group.dead_held);
}

bool letter_count::begin(const group_view& group, const moment& now) {
  if (walk_ || now.steady < rest_until_ || is_current(group))
    return false;
  walk_ = walk{group, now};
  if (last_ && has_only_grown(group) && group.dead_held > last_->group.dead_held) {
    walk_->is_whole = false;
    walk_->next = last_->group.floor;
    walk_->all = walk_->settled = last_->settled;
  }
  return true;
}

void letter_count::take(std::span<const dead_letter> piece, const moment& now) {
  for (const auto& each : piece) {
    const reason_count one{each.why, reason_shape(each.reason), each.reason, 1, each.died,
                           each.died};
    walk_->all.add(one);
    if (each.offset < walk_->group.floor)
      walk_->settled.add(one);
    walk_->next = message_offset{each.offset.value + 1};
  }
  if (!piece.empty())
    return;
  last_ = walk_;
  give_up(now);
}

void letter_count::give_up(const moment& now) {
  rest_until_ = now.steady + std::max(pause_min, now.steady - walk_->begun.steady);
  walk_.reset();
}

std::uint64_t letter_count::read() const {
  const auto& newest = walk_ ? walk_ : last_;
  return newest ? newest->all.letters() : 0;
}

} // namespace waybill
