// Items come, merge, shrink and end.
#include "actors/rules/delivery/trash_list.hpp"

#include "actors/rules/books_marks.hpp"
#include "actors/rules/delivery/offset_ranges.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

namespace waybill {

namespace {

std::uint64_t range_count_of(const trash_list::item& of) {
  return of.messages.range_count() + of.dead_letters.range_count();
}

/// Nobody knows which of the messages that are left fill gaps, so they keep their share.
void scale_bridged(trash_list::item& of, std::uint64_t messages_before) {
  if (of.label.bridged == 0 || of.messages.count() == messages_before)
    return;
  __extension__ using wide = unsigned __int128;
  const auto share = wide{of.label.bridged} * of.messages.count() / messages_before;
  of.label.bridged = std::max<std::uint64_t>(1, static_cast<std::uint64_t>(share));
}

/// All replicas must agree on this, so for some causes only the record can say it.
bool gives_way_first(const discard_terms& terms) {
  return terms.is_automatic ||
         (is_routine(terms.cause) && terms.cause != discard_cause::start_at_end &&
          terms.cause != discard_cause::unfetched_commit);
}

/// Lower ones give way first. A seek's messages stay in their group when its item goes.
int rank_of(const trash_list::item& of) {
  if (gives_way_first(of.label.terms))
    return of.is_empty() ? 0 : 1;
  if (of.label.terms.cause == discard_cause::seek)
    return 2;
  return of.is_empty() ? 3 : 4;
}

void pass_over(trash_label& label, const offset_ranges& messages) {
  label.passed_over = within_label_bound(messages);
  if (label.passed_over != messages) // a restore may then repeat messages, and says so
    label.bridged = 1;
}

void drop_oldest_ranges(offset_set& of, std::uint64_t kept) {
  while (of.range_count() > kept)
    of.remove({of.first(), of.first_outside(of.first())});
}

} // namespace

bool is_restored_in_place(const trash_label& label) {
  using enum discard_cause;
  const auto cause = label.terms.cause;
  return !label.group.empty() && cause != delete_records && cause != retention &&
         cause != time_to_live && cause != length_limit && cause != filter && cause != rejected;
}

std::vector<offset_range> within_label_bound(std::vector<offset_range> ranges) {
  constexpr std::size_t ranges_max = 100;
  if (ranges.size() > ranges_max)
    ranges = {{ranges.front().first, ranges.back().end}};
  return ranges;
}

trash_item trash_list::item::snapshot() const {
  return {label, messages.ranges(), dead_letters.ranges()};
}

trash_list::trash_list(const trash_snapshot& from)
    : ended_{from.ended}, last_id_{from.last_id}, seekable_from_{from.seekable_from} {
  for (const auto& each : from.items)
    items_.emplace(each.label.id,
                   item{each.label, offset_set{each.messages}, offset_set{each.dead_letters}});
  find_seekable();
}

trash_snapshot trash_list::snapshot() const {
  trash_snapshot into{{}, ended_, last_id_, seekable_from_};
  for (const auto& [id, each] : items_)
    into.items.push_back(each.snapshot());
  return into;
}

// ---- What comes ---------------------------------------------------------------------------------

trash_list::item& trash_list::item_for(trash_label label) {
  if (label.terms.joins)
    for (auto& [id, each] : items_ | std::views::reverse) {
      auto& known = each.label;
      if (known.terms.until == label.terms.until && known.terms.cause == label.terms.cause &&
          known.group == label.group && known.terms.authority == label.terms.authority) {
        known.terms.at = label.terms.at;
        return each;
      }
    }
  label.id = ++last_id_;
  return items_.emplace(last_id_, item{std::move(label), {}, {}}).first->second;
}

/// A gap is bridged only while the group still needs it: otherwise it may be gone from the log.
void trash_list::add(trash_label label, std::span<const offset_range> messages,
                     std::span<const offset_range> dead_letters, const offset_set* settled) {
  if (messages.empty() && dead_letters.empty())
    return;
  auto& into = item_for(std::move(label));
  for (auto range : messages) {
    if (const auto end = into.messages.end();
        settled != nullptr && into.messages.range_count() >= exact_ranges_max &&
        end < range.first && settled->first_inside(end) >= range.first) {
      into.label.bridged += range.first.value - end.value;
      range.first = end;
    }
    into.messages.add(range);
    if (is_seekable(into.label.terms.cause))
      seekable_.add({std::max(range.first, seekable_from_), range.end});
  }
  for (const auto& range : dead_letters)
    into.dead_letters.add(range);
  keep_bounds(into);
}

std::optional<trash_label> trash_list::note_recreation(const std::string& group,
                                                       const offset_set& settled,
                                                       message_offset next) {
  const auto* const removed = removal_of(group);
  if (removed == nullptr)
    return std::nullopt;
  auto& label = items_.at(removed->id).label;
  pass_over(label, settled.inside({label.log_end, next}));
  return label;
}

void trash_list::note_reopened(const std::string& group,
                               const std::vector<offset_range>& messages) {
  for (auto& [id, each] : items_)
    if (!each.label.passed_over.empty() && each.label.group == group)
      pass_over(each.label, without(each.label.passed_over, messages));
}

/// Routine items go first, so that they do not push out the one accident.
void trash_list::keep_bounds(item& newest) {
  const auto at = newest.label.terms.at;
  for (;;) {
    std::uint64_t all = 0;
    std::uint64_t routine = 0;
    const item* oldest = &items_.begin()->second;
    for (const auto& [id, each] : items_) {
      all += range_count_of(each);
      routine += gives_way_first(each.label.terms) ? range_count_of(each) : 0;
      if (rank_of(each) < rank_of(*oldest))
        oldest = &each;
    }
    if (items_.size() <= items_max && routine <= routine_ranges_max && all <= ranges_max)
      return;
    if (oldest == &newest && routine > routine_ranges_max && range_count_of(newest) > 2) {
      const auto before = newest.messages.count();
      drop_oldest_ranges(newest.messages, newest.messages.range_count() / 4 * 3);
      drop_oldest_ranges(newest.dead_letters, newest.dead_letters.range_count() / 4 * 3);
      scale_bridged(newest, before);
      if (range_count_of(newest) > 0) {
        find_seekable();
        continue;
      }
    }
    if (items_.size() == 1 && !gives_way_first(oldest->label.terms))
      return; // the group's own limits bound one discard
    const bool was_newest = oldest == &newest;
    note_end(oldest->label, {trash_exit::limit, at});
    items_.erase(oldest->label.id);
    find_seekable();
    if (was_newest)
      return;
  }
}

// ---- What goes ----------------------------------------------------------------------------------

void trash_list::remove_messages(const item_filter& matches, std::span<const offset_range> offsets,
                                 const removal& how) {
  remove(&item::messages, matches, offsets, how);
}

void trash_list::remove_dead_letters(const item_filter& matches,
                                     std::span<const offset_range> offsets, const removal& how) {
  remove(&item::dead_letters, matches, offsets, how);
}

void trash_list::remove(offset_set item::*part, const item_filter& matches,
                        std::span<const offset_range> offsets, const removal& how) {
  bool is_seekable_changed = false;
  for (auto at = items_.begin(); at != items_.end() && !offsets.empty();) {
    auto& each = at->second;
    if ((each.*part).empty() || !matches(each.label)) {
      ++at;
      continue;
    }
    const auto before = each.messages.count();
    for (const auto& range : offsets)
      (each.*part).remove(range);
    scale_bridged(each, before);
    is_seekable_changed |= each.messages.count() != before && is_seekable(each.label.terms.cause);
    if (range_count_of(each) > 0) {
      ++at;
      continue;
    }
    note_end(each.label, how);
    at = items_.erase(at);
  }
  if (is_seekable_changed)
    find_seekable();
}

void trash_list::end_if_empty(std::uint64_t id, const removal& how) {
  if (const auto* const found = find(id); found != nullptr && found->is_empty()) {
    note_end(found->label, how);
    items_.erase(id);
  }
}

void trash_list::note_end(const trash_label& label, const removal& how) {
  if (ended_.size() == ended_max) {
    const auto routine = std::ranges::find_if(ended_, is_routine, &ended_item::cause);
    ended_.erase(routine == ended_.end() ? ended_.begin() : routine);
  }
  ended_.push_back({label.id, label.group, label.terms.cause, how.why,
                    std::max(how.at, label.terms.at), how.user});
}

void trash_list::seal_below(message_offset end) {
  if (seekable_.empty() || end <= seekable_.first())
    return; // a partition without a trash keeps the state of format 3
  seekable_from_ = end;
  seekable_.remove({message_offset{}, end});
}

void trash_list::find_seekable() {
  seekable_ = {};
  for (const auto& [id, each] : items_)
    if (is_seekable(each.label.terms.cause))
      seekable_.unite(each.messages);
  seekable_.remove({message_offset{}, seekable_from_});
}

// ---- Questions ----------------------------------------------------------------------------------

const trash_list::item* trash_list::find(std::uint64_t id) const {
  const auto found = items_.find(id);
  return found == items_.end() ? nullptr : &found->second;
}

const trash_label* trash_list::removal_of(const std::string& group) const {
  for (const auto& [id, each] : items_ | std::views::reverse)
    if (each.label.policy && each.label.group == group)
      return &each.label;
  return nullptr;
}

std::vector<trash_label> trash_list::items_with(message_offset offset) const {
  std::vector<trash_label> found;
  for (const auto& [id, each] : items_)
    if (each.messages.contains(offset) || each.dead_letters.contains(offset))
      found.push_back(each.label);
  return found;
}

bool trash_list::may_reopen(message_offset offset) const {
  return std::ranges::any_of(items_, [offset](const auto& each) {
    return is_restored_in_place(each.second.label) && each.second.messages.contains(offset);
  });
}

std::vector<offset_range> trash_list::messages() const {
  std::vector<offset_range> all;
  for (const auto& [id, each] : items_) {
    const auto ranges = each.messages.ranges();
    all.insert(all.end(), ranges.begin(), ranges.end());
  }
  return to_set(std::move(all));
}

std::uint64_t trash_list::digest() const {
  if (last_id_ == 0)
    return 0;
  std::vector<std::uint64_t> numbers{last_id_, seekable_.count()};
  for (const auto& [id, each] : items_)
    numbers.insert(numbers.end(), {id, each.messages.count(), each.messages.range_count(),
                                   each.dead_letters.count()});
  return digest_of(numbers);
}

} // namespace waybill
