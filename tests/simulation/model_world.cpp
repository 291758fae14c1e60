// What the world does to a modelled disk, and what a witness sees of it.
#include "model_store.hpp"

#include "actors/rules/delivery/offset_ranges.hpp"

#include <algorithm>
#include <array>

namespace waybill::simulation {

namespace {

bool meets(std::span<const offset_range> needed, offset_range some) {
  return std::ranges::any_of(needed, [&](const offset_range& each) {
    return each.first < some.end && some.first < each.end;
  });
}

} // namespace

// ---- What the world does to it ------------------------------------------------------------------

void model_store::lose_power() {
  fillings_.clear();
  recovered_.clear();
  was_left_out_ = false;
  for (auto& [id, each] : copies_) {
    each.held = each.synced;
    each.hidden.clear();
    each.hide_trashed();
    if (!each.bad.empty())
      each.damage = failure{ec::damaged, "entry " + std::to_string(each.bad.begin()->value) +
                                             " is not what was written"};
    else if (each.bad_checkpoint)
      each.damage = failure{ec::damaged, "the checkpoint is not what was written"};
    else if (each.has_bad_letter)
      each.damage = failure{ec::damaged, "a dead letter is not what was written"};
    recovered_[id] = each.view(id, promised(id));
  }
}

void model_store::lose_power_in(const std::function<result<void>(model_store&)>& write,
                                std::uint64_t after) {
  if (after % 2 == 0)
    (void)write(*this);
  lose_power();
}

const char* model_store::harm(partition_id partition, log_index committed, std::uint64_t draw) {
  static constexpr std::array<const char*, 12> kinds{"",
                                                     "epoch start damaged",
                                                     "messages damaged",
                                                     "acks or attempts damaged",
                                                     "group damaged",
                                                     "producer damaged",
                                                     "redrive damaged",
                                                     "retention damaged",
                                                     "transfer damaged",
                                                     "history damaged",
                                                     "prepared messages damaged",
                                                     "decision damaged"};
  const auto found = copies_.find(partition);
  if (found == copies_.end())
    return nullptr;
  auto& of = found->second;
  const auto kind = draw % 100;
  if (kind < 15) {
    of.bad_checkpoint = of.newest.has_value();
    return of.bad_checkpoint ? "checkpoint damaged" : nullptr;
  }
  if (kind < 30) {
    of.has_bad_letter = !of.synced.empty();
    return of.has_bad_letter ? "dead letter damaged" : nullptr;
  }
  // The kind first, and of two the later one: of those there are so few that nothing would hit
  // them.
  std::map<entry_kind, std::vector<log_index>> places;
  for (const auto& [index, e] : of.log)
    if (index <= committed)
      places[e.kind].push_back(index);
  if (places.empty())
    return nullptr;
  const auto chosen = std::max(draw / 100 % places.size(), draw / 1'000 % places.size());
  const auto& [hit, all] = *std::next(places.begin(), static_cast<std::ptrdiff_t>(chosen));
  of.bad.insert(all[draw / 10'000 % all.size()]);
  return kinds.at(static_cast<std::size_t>(hit));
}

bool model_store::cut_short(partition_id partition) {
  const auto found = copies_.find(partition);
  if (found == copies_.end() || found->second.damage)
    return false;
  auto& of = found->second;
  const auto keep = of.newest ? of.newest->state.at.index : log_index{};
  const auto end = of.view(partition, {}).last.index;
  if (end <= keep)
    return false;
  of.cut_from = std::max(of.cut_from, end);
  of.log.erase(of.log.upper_bound(keep), of.log.end());
  of.bad.erase(of.bad.upper_bound(keep), of.bad.end());
  return true;
}

bool model_store::has_whole(partition_id partition, copy_id copy) const {
  return copy_of(partition) == copy && !is_damaged(partition) && !is_cut_short(partition);
}

bool model_store::is_cut_short(partition_id partition) const {
  const auto* const of = find(partition);
  return of && of->view(partition, {}).last.index < of->cut_from;
}

void model_store::found_damaged(partition_id partition, const failure& why) {
  if (const auto found = copies_.find(partition); found != copies_.end())
    found->second.damage = why;
}

void model_store::mend(partition_id partition) {
  const auto found = copies_.find(partition);
  if (found == copies_.end() || found->second.damage)
    return;
  found->second.bad.clear();
  found->second.bad_checkpoint = found->second.has_bad_letter = false;
}

void model_store::truncate_in_part(partition_id partition, log_index keep, std::uint64_t steps) {
  const auto found = copies_.find(partition);
  if (found == copies_.end())
    return;
  auto& log = found->second.log;
  for (; steps > 0 && !log.empty() && log.rbegin()->first > keep; --steps)
    log.erase(std::prev(log.end()));
}

void model_store::drop_below(partition_id partition, log_index index) {
  const auto found = copies_.find(partition);
  if (found == copies_.end() || !found->second.newest || found->second.damage)
    return;
  auto& of = found->second;
  const auto end = std::min(index, of.newest->state.at.index);
  std::vector<log_index> dead;
  for (const auto& [at, e] : of.log) {
    if (at > end)
      break;
    if (e.message_count == 0 || !meets(of.newest->needed, offsets_of(e)))
      dead.push_back(at);
  }
  for (const auto each : dead)
    drop(of, each);
}

void model_store::drop(copy& from, log_index index) {
  const auto e = from.log.extract(index).mapped();
  from.bad.erase(index);
  from.gone.messages += e.message_count;
  auto& ranges = from.gone.ranges;
  const dropped_range one{{index, index}, e.previous, e.hash, offsets_of(e)};
  auto at = std::ranges::lower_bound(ranges, index, {},
                                     [](const dropped_range& each) { return each.entries.first; });
  at = ranges.insert(at, one);
  if (const auto next = std::next(at);
      next != ranges.end() && next->entries.first.value == index.value + 1) {
    *at = {{at->entries.first, next->entries.last},
           at->before,
           next->after,
           {at->offsets.first, next->offsets.end}};
    ranges.erase(next);
  }
  if (at != ranges.begin())
    if (const auto before = std::prev(at); before->entries.last.value + 1 == index.value) {
      *before = {{before->entries.first, at->entries.last},
                 before->before,
                 at->after,
                 {before->offsets.first, at->offsets.end}};
      ranges.erase(at);
    }
}

std::vector<generation_usage> model_store::usage() const {
  constexpr std::uint64_t indexes_of_generation = 16;
  std::vector<generation_usage> journal;
  for (const auto& [id, of] : copies_) {
    const checkpoint none;
    const auto& newest = of.newest ? *of.newest : none;
    const auto& space = newest.state.space;
    const auto firm = without(without(newest.needed, space.history), space.trash);
    std::optional<std::uint64_t> number;
    for (const auto& [index, e] : of.log) {
      const auto offsets = offsets_of(e);
      if (const auto own = index.value / indexes_of_generation; std::exchange(number, own) != own)
        journal.push_back({0, {{id, offsets}}});
      const auto bytes = entry_header_bytes + e.body.size();
      journal.back().bytes += bytes;
      auto& share = journal.back().shares.front();
      share.offsets.end = offsets.end;
      const bool has_messages = e.message_count > 0;
      if (index > newest.state.at.index || (has_messages && meets(firm, offsets))) {
        share.firm_bytes += bytes;
      } else if (has_messages && meets(space.trash, offsets)) {
        share.trash_bytes += bytes;
      } else if (has_messages && meets(space.history, offsets)) {
        share.history_bytes += bytes;
        share.history_end = offsets.end;
      }
    }
  }
  return journal;
}

// ---- What a witness sees ------------------------------------------------------------------------

bool model_store::holds(partition_id partition, copy_id copy, const log_position& what) const {
  const auto* const of = find(partition);
  if (!of || of->name != copy || of->damage)
    return false;
  if (const auto found = of->log.find(what.index); found != of->log.end())
    return position_of(found->second) == what && !of->bad.contains(what.index);
  if (of->newest && of->newest->state.at.index == what.index)
    return of->newest->state.at == what;
  return std::ranges::any_of(of->gone.ranges, [&](const dropped_range& each) {
    return each.entries.first <= what.index && what.index <= each.entries.last &&
           (each.entries.last != what.index || each.after == what.hash);
  });
}

std::optional<copy_id> model_store::copy_of(partition_id partition) const {
  const auto* const of = find(partition);
  return of ? std::optional{of->name} : std::nullopt;
}

bool model_store::is_damaged(partition_id partition) const {
  const auto* const of = find(partition);
  return of && (of->damage || of->bad_checkpoint || of->has_bad_letter || !of->bad.empty());
}

log_index model_store::had(partition_id partition, copy_id name) const {
  const auto past = had_.find(name);
  const auto most = past == had_.end() ? log_index{} : past->second;
  const auto* const of = find(partition);
  return of && of->name == name ? std::max({most, of->cut_from, of->view(partition, {}).last.index})
                                : most;
}

void model_store::follows_on(const model_store& old) {
  is_replacement_ = true;
  had_ = old.had_;
  small_bytes = old.small_bytes;
  for (const auto& [id, each] : old.copies_)
    had_[each.name] = old.had(id, each.name);
}

} // namespace waybill::simulation
