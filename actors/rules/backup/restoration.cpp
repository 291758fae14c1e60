// Two passes over the base. The first reads only tables of contents and checkpoints: it finds the
// runs that are settled, which the store must know as dropped before it takes any entry.
#include "actors/rules/backup/restoration.hpp"

#include "actors/rules/backup/named_ends.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

namespace {

/// Of one synced write.
constexpr std::size_t restore_write_bytes = 8u << 20;
/// Each partition is filled by writes of its own, so their entries gather up to this sum.
constexpr std::size_t unfilled_bytes_max = 32u << 20;

} // namespace

// ---- Planning -----------------------------------------------------------------------------------

/// A run that reaches the state is always read: it may go on after it.
bool restoration::partition_plan::reads(const log_run& run) const {
  if (run.count() == 0 || run.to.at.index > end.at.index)
    return false;
  const auto range = std::ranges::upper_bound(needed, run.from.next_offset, {}, &offset_range::end);
  return run.to.at.index >= start ||
         pieces.count_in({{run.from.at.index.value + 1}, run.to.at.index}) > 0 ||
         (range != needed.end() && range->first < run.to.next_offset &&
          run.from.next_offset < run.to.next_offset);
}

/// Without `until`, a state from after the base's claim is taken only if a gap demands it. What
/// happened after the claim is then replayed, and so the builder's observer sees it.
const archived_state* restoration::choose_state(const archived_partition& of) const {
  const auto horizon = until_.value_or(from_.index().reached);
  const archived_state* chosen = nullptr;
  for (const auto& each : of.states) {
    const auto start = chosen ? chosen->at.at.index : log_index{};
    if (ends_at_cut_ && each.at.at.index > of.cut)
      break;
    if (each.at.stamped <= horizon || (!until_ && start < of.log.last_missing()))
      chosen = &each;
  }
  return chosen;
}

void restoration::survey(partition_plan& plan, const archive_section& section) {
  const auto& run = section.run;
  if (plan.has_gap || plan.has_passed_until)
    return;
  if (run.from.at.index > std::max(plan.start, plan.end.at.index)) {
    plan.has_gap = true;
    return;
  }
  plan.end = run.to;
  plan.has_passed_until = until_ && run.to.stamped > *until_ && run.to.at.index > plan.start &&
                          run.to.at.index >= plan.named;
  if (!plan.reads(run))
    return;
  bytes_ += section.bytes;
  if (plan.filled.end().at.index < plan.start)
    plan.filled.append(run);
}

result<void> restoration::plan_transactions(std::span<const partition_id> partitions) {
  const auto& index = from_.index();
  if (std::ranges::none_of(index.topics,
                           [](const auto& each) { return each.second.name == transactions_topic; }))
    return {};
  if (!until_) {
    has_whole_transactions_ = ends_at_cut_ || index.beyond_cut.empty();
    return {};
  }
  const auto found = find_named_ends(from_, partitions, *until_);
  if (!found)
    return found.error();
  for (const auto& [id, last] : found->ends)
    plans_[id].named = last;
  has_whole_transactions_ = found->is_complete;
  return {};
}

result<std::vector<restore_gap>> restoration::plan(std::span<const partition_id> partitions) {
  if (const auto planned = plan_transactions(partitions); !planned)
    return planned.error();
  const auto& archived = from_.index().partitions;
  for (const auto id : partitions) {
    auto& each = plans_[id];
    if (const auto found = archived.find(id); found != archived.end()) {
      each.state = choose_state(found->second);
      each.cut = found->second.cut;
    }
    if (!each.state)
      continue;
    auto state = from_.read_checkpoint(*each.state);
    if (!state)
      return state.error();
    each.start = state->state.at.index;
    each.needed = std::move(state->needed);
    each.pieces = piece_entries{state->state.compaction};
  }
  const auto surveyed =
      from_.for_each_section([this](const archive_section& section, const section_ref&) {
        if (const auto each = plans_.find(section.partition);
            section.kind == section_kind::entries && each != plans_.end())
          survey(each->second, section);
        return result<void>{};
      });
  if (!surveyed)
    return surveyed.error();
  std::vector<restore_gap> gaps;
  for (auto& [id, each] : plans_) {
    if (each.filled.end().at.index < each.start)
      each.filled.append({each.state->at, each.state->at});
    if (!until_ || !each.has_gap)
      continue;
    const auto& states = archived.at(id).states;
    const auto next = std::ranges::find_if(
        states, [this](const archived_state& state) { return state.at.stamped > *until_; });
    gaps.push_back({id, each.end.stamped, next == states.end() ? wall_time{} : next->at.stamped});
  }
  return gaps;
}

// ---- Writing ------------------------------------------------------------------------------------

bool restoration::reads(const archive_section& section) const {
  const auto each = plans_.find(section.partition);
  return section.kind == section_kind::entries && each != plans_.end() &&
         each->second.reads(section.run);
}

result<void> restoration::write(store& data, replica_builder& builder, milliseconds now,
                                const progress_handler& progress) {
  const output to{data, builder, now};
  for (auto& [id, each] : plans_)
    if (auto begun = begin(id, each, to); !begun)
      return begun;
  auto read = from_.for_each_section([&](const archive_section& section, const section_ref& where) {
    if (!reads(section))
      return result<void>{};
    const auto taken = take(section, where, to);
    return taken ? progress(section.bytes) : taken;
  });
  if (!read)
    return read;
  for (auto& [id, each] : plans_)
    if (auto finished = finish_filling(id, each, to); !finished)
      return finished;
  return append(to);
}

std::vector<partition_id> restoration::shortened() const {
  std::vector<partition_id> all;
  for (const auto& [id, each] : plans_)
    if (each.is_shortened || (ends_at_cut_ && each.has_gap))
      all.push_back(id);
  return all;
}

result<void> restoration::begin(partition_id id, partition_plan& plan, const output& to) {
  if (!plan.state) {
    for (const auto& ended : {to.data.abandon_filling(id), to.data.end_copy(id)})
      if (!ended && ended.error().code != ec::unknown_partition)
        return ended;
    return to.builder.open(id, to.now);
  }
  auto state = from_.read_checkpoint(*plan.state);
  if (!state)
    return state.error();
  plan.is_filling = true;
  return to.builder.begin_filling(id, *std::move(state), plan.filled.gaps_up_to(plan.start));
}

result<void> restoration::take(const archive_section& section, const section_ref& where,
                               const output& to) {
  const auto id = section.partition;
  auto& plan = plans_.at(id);
  auto entries = from_.read_entries(section, where);
  if (!entries)
    return entries.error();
  for (auto& e : *entries) {
    plan.is_shortened = plan.is_shortened || (ends_at_cut_ && e.index > plan.cut && may_settle(e));
    if (plan.is_shortened)
      break;
    const auto bytes = sizeof(entry) + entry_header_bytes + e.body.size();
    if (e.index <= plan.start) {
      plan.unfilled.push_back(std::move(e));
      plan.unfilled_bytes += bytes;
      unfilled_bytes_ += bytes;
    } else if (!until_ || e.stamped <= *until_ || e.index <= plan.named) {
      if (auto finished = finish_filling(id, plan, to); !finished)
        return finished;
      unappended_.push_back(std::move(e));
      unappended_bytes_ += bytes;
    }
  }
  if (unfilled_bytes_ >= unfilled_bytes_max)
    for (auto& [other, each] : plans_)
      if (auto filled = fill(other, each, to); !filled)
        return filled;
  if (plan.unfilled_bytes >= restore_write_bytes)
    if (auto filled = fill(id, plan, to); !filled)
      return filled;
  return unappended_bytes_ >= restore_write_bytes ? append(to) : result<void>{};
}

result<void> restoration::fill(partition_id id, partition_plan& plan, const output& to) {
  unfilled_bytes_ -= std::exchange(plan.unfilled_bytes, 0);
  const auto entries = std::exchange(plan.unfilled, {});
  return entries.empty() ? result<void>{} : to.data.fill(id, entries);
}

result<void> restoration::finish_filling(partition_id id, partition_plan& plan, const output& to) {
  if (!std::exchange(plan.is_filling, false))
    return {};
  if (auto filled = fill(id, plan, to); !filled)
    return filled;
  for (const auto& where : plan.state->letters) {
    const auto letters = from_.read_letters(where);
    if (!letters)
      return letters.error();
    if (auto filled = to.data.fill_letters(id, *letters); !filled)
      return filled;
  }
  if (auto finished = to.data.finish_filling(id); !finished)
    return finished;
  return to.builder.open(id, to.now);
}

result<void> restoration::append(const output& to) {
  unappended_bytes_ = 0;
  return to.builder.append(std::exchange(unappended_, {}));
}

} // namespace waybill
