// Applies the steps of parts.
#include "actors/rules/delivery/part_table.hpp"

#include "storage/model/transaction_entries.hpp"

#include <algorithm>

namespace waybill {

namespace {

/// Far longer than a request is under way. Fixed, because every replica must forget the same.
constexpr std::chrono::hours late_requests_refused_for{2};
constexpr std::size_t progress_rows_max = 100'000;

} // namespace

part_table::part_table(const parts_snapshot& from) {
  for (const auto& part : from.parts) {
    parts_.emplace(part.id, part);
    for (const auto& each : part.ranges)
      ranges_.emplace(each.messages.end, part.id);
    for (const auto& each : part.acks)
      held_[each.group].unite(offset_set{each.messages});
    for (const auto& each : part.positions)
      positions_.insert(each.group);
  }
  for (const auto& each : from.producers)
    producers_.put(each.producer.id, each);
  for (const auto& each : from.fences)
    fences_.put(each.group, each);
}

parts_snapshot part_table::snapshot() const {
  parts_snapshot into;
  for (const auto& [id, each] : parts_)
    into.parts.push_back(each);
  for (const auto& [id, each] : producers_.rows())
    into.producers.push_back(each);
  for (const auto& [group, each] : fences_.rows())
    into.fences.push_back(each);
  return into;
}

// ---- Committed entries --------------------------------------------------------------------------

bool part_table::apply(const transaction_step& step, const entry& e) {
  forget_old(e.stamped);
  const auto& group = step.position.group;
  switch (step.action) {
  case transaction_action::open:
    return open(step, e);
  case transaction_action::hold_acks:
    return hold_acks(step, e);
  case transaction_action::hold_position:
    return hold_position(step, e);
  case transaction_action::seal:
    return seal(step, e.index);
  case transaction_action::end:
    return end(step, e.stamped);
  case transaction_action::fence:
    fences_.put(group, {group, std::max(fence_of(group), step.position.number.fence), e.stamped});
    return true;
  case transaction_action::supersede:
    supersede(step.position);
    return true;
  default:
    return false;
  }
}

void part_table::forget_old(wall_time now) {
  const auto before = now - late_requests_refused_for;
  producers_.forget(before, progress_rows_max, [this](const producer_progress& each) {
    return parts_.contains(each.highest);
  });
  fences_.forget(before, progress_rows_max, [](const read_fence&) { return false; });
}

transaction_part& part_table::find_or_open(const transaction_id& id, const entry& e) {
  const transaction_part fresh{.id = id, .opened = e.stamped, .opened_in = e.written};
  return parts_.try_emplace(id, fresh).first->second;
}

void part_table::note_progress(const transaction_step& step, wall_time now) {
  const auto* const known = producers_.find(step.producer.id);
  auto next = known != nullptr ? *known : producer_progress{step.producer};
  next.producer.epoch = std::max(next.producer.epoch, step.producer.epoch);
  next.highest = std::max(next.highest, step.id);
  next.used = now;
  producers_.put(step.producer.id, next);
}

bool part_table::open(const transaction_step& step, const entry& e) {
  if (parts_.contains(step.id))
    return true;
  if (const auto* const known = producers_.find(step.producer.id);
      known != nullptr && step.id <= known->highest)
    return false;
  auto& part = find_or_open(step.id, e);
  part.producer = step.producer;
  part.user = step.user;
  note_progress(step, e.stamped);
  return true;
}

bool part_table::add_batch(const publish_body& body, const entry& e) {
  transaction_part* part = nullptr;
  if (const auto id = transaction_of(body)) {
    part = &find_or_open(*id, e);
    part->sealed = e.index;
  } else if (const auto* const found =
                 open_part_of({kafka_producer_in(body.producer).value_or(0), body.opened})) {
    part = &parts_.at(found->id);
  } else {
    return false;
  }
  part->user = body.user;
  const auto messages = offsets_of(e);
  if (!part->ranges.empty() && part->ranges.back().messages.end == messages.first) {
    ranges_.erase(messages.first);
    part->ranges.back().messages.end = messages.end;
  } else {
    part->ranges.push_back({messages, position_of(e), e.stamped});
  }
  ranges_.emplace_hint(ranges_.end(), messages.end, part->id);
  return true;
}

bool part_table::hold_acks(const transaction_step& step, const entry& e) {
  const auto& group = step.acks.group;
  offset_set messages{step.acks.messages};
  if (messages.empty() || std::ranges::any_of(step.acks.messages, [&](offset_range each) {
        return !held_in(group).inside(each).empty();
      }))
    return false;
  held_[group].unite(messages);
  auto& part = find_or_open(step.id, e);
  part.sealed = e.index;
  auto own = std::ranges::find(part.acks, group, &held_acks::group);
  if (own == part.acks.end())
    own = part.acks.insert(own, held_acks{group});
  messages.unite(offset_set{own->messages});
  own->messages = messages.ranges();
  return true;
}

bool part_table::hold_position(const transaction_step& step, const entry& e) {
  const auto& position = step.position;
  const auto found = parts_.find(step.id);
  if (found == parts_.end() || found->second.sealed != log_index{} ||
      position.number.fence < fence_of(position.group))
    return false;
  auto& part = found->second;
  const auto* const known = producers_.find(part.producer.id);
  auto progress = known != nullptr ? *known : producer_progress{part.producer, part.id};
  const auto own = std::ranges::find(part.positions, position.group, &held_position::group);
  if ((progress.group == position.group && position.number < progress.number) ||
      (own != part.positions.end() && position.number < own->number))
    return false;
  // The other group's number is forgotten, so its owner has to take a new fence.
  if (const auto& other = progress.group; !other.empty() && other != position.group)
    fences_.put(other, {other, std::max(fence_of(other), progress.number.fence + 1), e.stamped});
  progress.group = position.group;
  progress.number = position.number;
  progress.used = e.stamped;
  producers_.put(part.producer.id, progress);
  if (own != part.positions.end()) {
    *own = position;
  } else {
    part.positions.push_back(position);
    positions_.insert(position.group);
  }
  return true;
}

void part_table::supersede(const held_position& later) {
  for (auto& [id, part] : parts_)
    if (std::erase_if(part.positions,
                      [&later](const held_position& each) { return supersedes(later, each); }) > 0)
      positions_.erase(positions_.find(later.group));
}

bool part_table::seal(const transaction_step& step, log_index at) {
  const auto found = parts_.find(step.id);
  if (found == parts_.end())
    return false;
  auto& part = found->second;
  if (part.sealed == log_index{} && (step.commits || !part.has_lost_group))
    part.sealed = at;
  return part.sealed != log_index{};
}

/// The progress is noted also without a part, whose opening may still be on its way.
bool part_table::end(const transaction_step& step, wall_time now) {
  if (step.producer.id != 0)
    note_progress(step, now);
  const auto ended = parts_.extract(step.id);
  if (!ended)
    return false;
  for (const auto& each : ended.mapped().ranges)
    ranges_.erase(each.messages.end);
  for (const auto& each : ended.mapped().acks) {
    auto& held = held_[each.group];
    for (const auto& range : each.messages)
      held.remove(range);
    if (held.empty())
      held_.erase(each.group);
  }
  for (const auto& each : ended.mapped().positions)
    positions_.erase(positions_.find(each.group));
  return true;
}

void part_table::forget_group(const std::string& group) {
  if (held_.erase(group) + positions_.erase(group) == 0)
    return;
  const auto is_its = [&group](const auto& each) { return each.group == group; };
  for (auto& [id, part] : parts_)
    if (std::erase_if(part.acks, is_its) + std::erase_if(part.positions, is_its) > 0)
      part.has_lost_group = true;
}

// ---- Questions ----------------------------------------------------------------------------------

const transaction_part* part_table::find(const transaction_id& id) const {
  const auto found = parts_.find(id);
  return found == parts_.end() ? nullptr : &found->second;
}

const transaction_part* part_table::open_part_of(const transaction_producer& producer) const {
  const auto* const known = producers_.find(producer.id);
  const auto* const part = known != nullptr ? find(known->highest) : nullptr;
  return part != nullptr && part->producer == producer && part->sealed == log_index{} ? part
                                                                                      : nullptr;
}

bool part_table::is_fenced(const transaction_producer& producer) const {
  const auto* const known = producers_.find(producer.id);
  return known != nullptr && known->producer.epoch > producer.epoch;
}

part_table::owned_range part_table::range_from(message_offset offset) const {
  const auto found = ranges_.upper_bound(offset);
  if (found == ranges_.end())
    return {};
  const auto& part = parts_.at(found->second);
  return {&part, &*std::ranges::upper_bound(part.ranges, offset, {}, [](const part_range& each) {
            return each.messages.end;
          })};
}

const offset_set& part_table::held_in(std::string_view group) const {
  static const offset_set none;
  const auto found = held_.find(group);
  return found == held_.end() ? none : found->second;
}

std::vector<position_number> part_table::numbers_held_for(const std::string& group) const {
  std::vector<position_number> found;
  if (!holds_position(group))
    return found;
  for (const auto& [id, part] : parts_)
    for (const auto& each : part.positions)
      if (each.group == group)
        found.push_back(each.number);
  std::ranges::sort(found);
  return found;
}

std::optional<message_offset> part_table::first_message() const {
  std::optional<message_offset> first;
  if (const auto* const range = range_from({}).range)
    first = range->messages.first;
  for (const auto& [group, messages] : held_)
    first = std::min(first.value_or(messages.first()), messages.first());
  return first;
}

std::uint64_t part_table::fence_of(const std::string& group) const {
  const auto* const found = fences_.find(group);
  return found != nullptr ? found->fence : 0;
}

} // namespace waybill
