// Space is freed by generations, so each step asks what the store could reclaim afterwards.
#include "actors/rules/delivery/space_planner.hpp"

#include "actors/rules/delivery/offset_ranges.hpp"
#include "storage/model/records_codec.hpp"

#include <algorithm>
#include <cmath>

namespace waybill {

namespace {

/// Smaller steps would cost a checkpoint for little space.
constexpr double share_min = 0.1;
/// Less is worth no eviction.
constexpr std::uint64_t gain_bytes_min = 1U << 20U;
/// On a full disk the store rewrites a generation up to this live share.
constexpr std::uint64_t full_disk_percent = 90;

std::uint64_t excess_over(std::uint64_t now, std::uint64_t most) {
  return now - std::min(now, most);
}

/// In the order in which they give way.
enum class trash_class : std::uint8_t { routine, by_setting, by_person, never };

trash_class class_of(const trash_entry& item) {
  if (is_routine(item.cause))
    return trash_class::routine;
  if (item.cause == discard_cause::seek)
    return trash_class::never;
  return item.cause == discard_cause::retention ? trash_class::by_setting : trash_class::by_person;
}

/// The item's bytes among the share's offsets, if they are spread evenly.
double weight_of(const trash_usage& of, const generation_usage::share& in) {
  const auto& all = of.item.offsets;
  const auto first = std::max(all.first, in.offsets.first);
  const auto end = std::min(all.end, in.offsets.end);
  if (of.item.id == 0 || of.partition != in.partition || first >= end)
    return 0;
  return static_cast<double>(excess_over(of.item.bytes, of.letter_bytes)) *
         static_cast<double>(end.value - first.value) /
         static_cast<double>(all.end.value - all.first.value);
}

class space_planning {
public:
  space_planning(std::span<const generation_usage> journal, const limits& bounds,
                 const disk_space& disk)
      : journal_{journal}, bounds_{bounds}, disk_{disk} {
    for (const auto& generation : journal) {
      auto& live = live_.emplace_back();
      for (const auto& each : generation.shares)
        live += each.firm_bytes + each.history_bytes + each.trash_bytes;
    }
  }

  void cut_history();
  void evict_trash(std::span<const trash_usage> trash);
  [[nodiscard]] space_plan take() { return std::move(plan_); }

private:
  /// An item's bytes in each generation, by its place in the journal.
  using spread = std::map<std::size_t, std::uint64_t>;

  [[nodiscard]] std::uint64_t reclaimed(std::size_t generation, std::uint64_t live) const {
    const auto bytes = journal_[generation].bytes;
    return live * 100 < bytes * percent_ || live == 0 ? excess_over(bytes, live) : 0;
  }
  /// What the store could reclaim beyond that, if so many live bytes went.
  [[nodiscard]] std::uint64_t gain(std::size_t generation, std::uint64_t bytes) const {
    const auto live = live_[generation];
    return reclaimed(generation, excess_over(live, bytes)) - reclaimed(generation, live);
  }
  [[nodiscard]] std::uint64_t shortage(std::uint64_t wanted) const {
    for (std::size_t i = 0; i < journal_.size(); ++i)
      wanted = excess_over(wanted, reclaimed(i, live_[i]));
    return excess_over(excess_over(wanted, letters_freed_), disk_.free);
  }
  [[nodiscard]] spread spread_of(const trash_usage& of) const;
  [[nodiscard]] std::vector<std::uint64_t> gains_of(std::span<const spread> items) const;
  void evict_class(std::vector<const trash_usage*> items, trash_class kind);

  std::span<const generation_usage> journal_;
  const limits& bounds_;
  const disk_space& disk_;
  std::vector<std::uint64_t> live_; ///< of each generation, after the plan so far
  std::map<const generation_usage::share*, double> weights_; ///< of all items
  std::uint64_t percent_ = 0; ///< the live share below which the store rewrites
  trash_excess excess_;
  std::uint64_t letters_freed_ = 0; ///< bytes, outside the journal
  space_plan plan_;
};

/// Close to the minimum, history also leaves generations that only a full disk is worth rewriting.
void space_planning::cut_history() {
  const bool is_nearly_full = disk_.free < disk_.free_min / 2 * 3 + disk_.incoming;
  percent_ = bounds_.storage.empty_below_percent;
  auto missing = shortage(2 * disk_.free_min + disk_.incoming);
  std::vector<std::uint64_t> history(journal_.size());
  std::uint64_t sealed = 0;
  for (std::size_t i = 0; i < journal_.size(); ++i) {
    for (const auto& each : journal_[i].shares)
      history[i] += each.history_bytes;
    sealed += i + 1 < journal_.size() ? gain(i, history[i]) : 0;
  }
  const auto most = history_bytes_max(bounds_.storage, disk_);
  auto excess = excess_over(sealed, most);
  if (is_nearly_full && missing > 0)
    percent_ = std::max(percent_, full_disk_percent);
  for (std::size_t i = 0; i < journal_.size() && (missing > 0 || excess > 0); ++i) {
    const auto freed = gain(i, history[i]);
    // The active generation is freed only once the store is short of space too.
    if (freed == 0 || (i + 1 == journal_.size() && (!is_nearly_full || freed < gain_bytes_min)))
      continue;
    for (const auto& each : journal_[i].shares)
      if (each.history_bytes > 0)
        plan_.cuts[each.partition] = std::max(plan_.cuts[each.partition], each.history_end);
    live_[i] -= history[i];
    missing = excess_over(missing, freed);
    excess = excess_over(excess, freed);
  }
}

/// An item's size is a rougher estimate than the store's, so it only decides how the items divide
/// what the trash keeps in a generation.
space_planning::spread space_planning::spread_of(const trash_usage& of) const {
  spread found;
  for (std::size_t i = 0; i < journal_.size(); ++i)
    for (const auto& each : journal_[i].shares) {
      if (of.item.id == 0 && each.partition.topic == of.partition.topic)
        found[i] += each.trash_bytes + each.firm_bytes;
      else if (const auto own = weight_of(of, each); own > 0)
        found[i] += static_cast<std::uint64_t>(
            std::ceil(static_cast<double>(each.trash_bytes) * own / weights_.at(&each)));
    }
  return found;
}

/// What each item frees if all of them go.
std::vector<std::uint64_t> space_planning::gains_of(std::span<const spread> items) const {
  spread all;
  for (const auto& item : items)
    for (const auto& [generation, bytes] : item)
      all[generation] += bytes;
  std::vector<std::uint64_t> gains;
  for (const auto& item : items) {
    double sum = 0;
    for (const auto& [generation, bytes] : item)
      if (const auto together = all.at(generation); together > 0)
        sum += static_cast<double>(gain(generation, together)) * static_cast<double>(bytes) /
               static_cast<double>(together);
    gains.push_back(static_cast<std::uint64_t>(sum));
  }
  return gains;
}

/// A routine item ranks by what its partition has from it on, so that the largest shrinks first.
/// Other small items come last, since they hardly help.
void order_for_eviction(std::vector<const trash_usage*>& items, trash_class kind) {
  std::ranges::stable_sort(items, {}, [](const auto* each) { return each->item.discarded; });
  std::map<partition_id, std::uint64_t> later;
  std::map<const trash_usage*, std::uint64_t> rank;
  for (auto at = items.rbegin(); at != items.rend(); ++at) {
    const auto bytes = (*at)->item.bytes;
    rank[*at] = kind == trash_class::routine ? later[(*at)->partition] += bytes
                                             : std::min(bytes / gain_bytes_min, std::uint64_t{1});
  }
  std::ranges::stable_sort(items, std::greater{},
                           [&rank](const auto* each) { return rank.at(each); });
}

void space_planning::evict_class(std::vector<const trash_usage*> items, trash_class kind) {
  const bool is_precious = kind == trash_class::by_person;
  percent_ = bounds_.storage.empty_below_percent;
  if (is_precious || disk_.free < disk_.free_min)
    percent_ = std::max(percent_, full_disk_percent);
  auto missing = !is_precious      ? shortage(2 * disk_.free_min)
                 : disk_.is_needed ? shortage(disk_.free_min / 4 * 5)
                                   : 0;
  if (missing == 0 && excess_.bytes == 0 && excess_.letters == 0)
    return;
  order_for_eviction(items, kind);
  std::vector<spread> spreads;
  spreads.reserve(items.size());
  for (const auto* const each : items)
    spreads.push_back(spread_of(*each));
  auto gains = gains_of(spreads);
  std::uint64_t gain_left = 0;
  for (std::size_t i = 0; i < items.size(); ++i)
    gain_left += gains[i] += items[i]->letter_bytes;
  const auto ratio = [](std::uint64_t wanted, std::uint64_t has) {
    return has == 0 ? 0.0 : static_cast<double>(wanted) / static_cast<double>(has);
  };
  for (std::size_t i = 0; i < items.size(); ++i) {
    const auto& item = items[i]->item;
    const auto most =
        std::max({ratio(excess_.bytes, item.bytes), ratio(excess_.letters, item.dead_letters),
                  gain_left < gain_bytes_min ? 0.0 : ratio(missing, gains[i])});
    gain_left -= gains[i];
    if (most <= 0)
      continue;
    auto offsets = item.offsets;
    const auto length = static_cast<double>(offsets.end.value - offsets.first.value);
    if (const auto share = std::max(most, share_min); share < 1)
      offsets.end.value =
          offsets.first.value + static_cast<std::uint64_t>(std::ceil(length * share));
    plan_.evictions.push_back({*items[i], offsets});
    excess_.bytes = excess_over(excess_.bytes, item.bytes);
    excess_.letters = excess_over(excess_.letters, item.dead_letters);
    missing = excess_over(missing, gains[i]);
    for (const auto& [generation, bytes] : spreads[i])
      live_[generation] = excess_over(live_[generation], bytes);
    letters_freed_ += items[i]->letter_bytes;
  }
}

void space_planning::evict_trash(std::span<const trash_usage> trash) {
  std::map<trash_class, std::vector<const trash_usage*>> classes;
  for (const auto& each : trash)
    if (const auto kind = class_of(each.item); kind != trash_class::never)
      classes[kind].push_back(&each);
  excess_ = excess_of(trash, bounds_.trash, disk_);
  if (!is_short(disk_) && excess_ == trash_excess{})
    return;
  for (const auto& generation : journal_)
    for (const auto& share : generation.shares)
      for (const auto& each : trash)
        if (const auto own = weight_of(each, share); own > 0)
          weights_[&share] += own;
  for (auto& [kind, items] : classes)
    evict_class(std::move(items), kind);
}

/// The messages that the checkpoint needs only for items up to this class.
offset_ranges needed_only_up_to(const checkpoint& of, trash_class last) {
  std::vector<offset_range> staying;
  for (const auto& each : of.state.trash.items)
    if (class_of(entry_of(each)) > last)
      staying.insert(staying.end(), each.messages.begin(), each.messages.end());
  return without(common(of.state.space.trash, of.needed), to_set(std::move(staying)));
}

offset_ranges oldest_messages(const offset_ranges& of, std::uint64_t count) {
  offset_ranges oldest;
  for (auto each = of.begin(); each != of.end() && count > 0; ++each) {
    const auto taken = std::min(count, each->end.value - each->first.value);
    oldest.push_back({each->first, message_offset{each->first.value + taken}});
    count -= taken;
  }
  return oldest;
}

} // namespace

std::uint64_t trash_bytes_max(const trash_limits& limits, const disk_space& disk) {
  return limits.bytes_max > 0 ? limits.bytes_max : disk.size / 10;
}

std::uint64_t history_bytes_max(const storage_limits& limits, const disk_space& disk) {
  return limits.history_bytes == automatic_bytes ? disk.size / 5 * 2 : limits.history_bytes;
}

trash_excess excess_of(std::span<const trash_usage> trash, const trash_limits& limits,
                       const disk_space& disk) {
  std::uint64_t bytes = 0;
  std::uint64_t letters = 0;
  for (const auto& each : trash)
    if (class_of(each.item) != trash_class::never) {
      bytes += each.item.bytes;
      letters += each.item.dead_letters;
    }
  return {excess_over(bytes, trash_bytes_max(limits, disk)),
          excess_over(letters, limits.dead_letters_max)};
}

bool is_short(const disk_space& disk) { return disk.free < 2 * disk.free_min + disk.incoming; }

space_plan plan_space(std::span<const generation_usage> journal, std::span<const trash_usage> trash,
                      const limits& bounds, const disk_space& disk) {
  space_planning planning{journal, bounds, disk};
  planning.cut_history();
  planning.evict_trash(trash);
  return planning.take();
}

std::vector<refill_eviction> plan_refill(const checkpoint& from, const refill_excess& excess) {
  std::vector<refill_eviction> plan;
  const auto routine = needed_only_up_to(from, trash_class::routine);
  const auto all = needed_only_up_to(from, trash_class::by_setting);
  if (tally_of(all).count < excess.least)
    return plan;
  auto missing = excess.wanted;
  for (const auto& candidates : {routine, without(all, routine)}) {
    const auto going = oldest_messages(candidates, missing);
    if (going.empty())
      continue;
    missing -= tally_of(going).count;
    auto& eviction = plan.emplace_back();
    eviction.offsets = {going.front().first, going.back().end};
    for (const auto& each : from.state.trash.items)
      if (!common(each.messages, going).empty())
        eviction.items.push_back(each.label.id);
  }
  return plan;
}

} // namespace waybill
