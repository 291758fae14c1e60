// Checks the entries and dead letters for a new copy against its checkpoint.
#include "storage/filling_plan.hpp"

#include "storage/model/bytes.hpp"
#include "storage/model/records_codec.hpp"
#include "storage/partition_index.hpp"

#include <algorithm>
#include <optional>

namespace waybill {
namespace {

/// Why the dropped books do not fit a log that ends at the checkpoint; nothing: they fit.
std::optional<std::string> objection_to(const dropped_books& books, const checkpoint& up_to) {
  std::uint64_t messages = 0;
  const dropped_range* last = nullptr;
  const piece_entries pieces{up_to.state.compaction};
  for (const auto& range : books.ranges) {
    const auto& [entries, before, after, offsets] = range;
    if (entries.first.value == 0 || entries.last < entries.first || offsets.end < offsets.first)
      return "a dropped range has no beginning or no end";
    if (last && entries.first.value <= last->entries.last.value + 1)
      return "the dropped ranges are not in order, or not merged";
    if (entries.last > up_to.state.at.index)
      return "entries after the checkpoint were dropped";
    if (pieces.count_in(entries) > 0)
      return "a compacted piece was dropped, though the checkpoint says that it is needed";
    const auto needed =
        std::ranges::upper_bound(up_to.needed, offsets.first, {}, &offset_range::end);
    // Entries without messages may be dropped amid needed ones.
    const bool has_messages = offsets.first < offsets.end;
    if (has_messages && needed != up_to.needed.end() && needed->first < offsets.end)
      return "message " + std::to_string(std::max(needed->first, offsets.first).value) +
             " was dropped, though the checkpoint says that it is needed";
    messages += offsets.end.value - offsets.first.value;
    last = &range;
  }
  if (messages != books.messages)
    return "the dropped ranges hold " + std::to_string(messages) + " messages, and " +
           std::to_string(books.messages) + " were counted";
  return std::nullopt;
}

/// Why the entry cannot follow `at`; nothing: it can.
std::optional<std::string> objection_to(const entry& e, const filling_plan::place& at,
                                        log_index most) {
  const log_index next{at.last.index.value + 1};
  if (next > most)
    return "it comes after the checkpoint";
  if (e.index != next)
    return "entry " + std::to_string(next.value) + " is the next one";
  if (e.previous != at.last.hash)
    return "it does not continue the chain";
  if (e.first_offset != at.next_offset)
    return "it does not continue the offsets";
  if (e.written < at.last.written || e.stamped < at.last_stamp)
    return "it is older than the one before";
  return std::nullopt;
}

} // namespace

filling_plan::filling_plan(partition_id partition, checkpoint up_to, dropped_books dropped)
    : partition_{partition}, up_to_{std::move(up_to)}, dropped_{std::move(dropped)}, all_dropped_{
                                                                                         dropped_} {
  letters_ = stored_dead_letters(up_to_.state);
  for (const auto& [group, offsets] : letters_)
    for (const auto offset : offsets)
      letters_missing_.emplace(group, offset);
}

failure filling_plan::refuse(const std::string& why) const {
  return {ec::damaged, "a replica of partition " + name_of(partition_) +
                           " cannot be built from the received data: " + why};
}

result<filling_plan> filling_plan::make(partition_id partition, checkpoint up_to,
                                        dropped_books dropped) {
  filling_plan plan{partition, std::move(up_to), std::move(dropped)};
  if (const auto wrong = objection_to(plan.dropped_, plan.up_to_))
    return plan.refuse(*wrong);
  if (auto crossed = plan.cross(plan.place_); !crossed)
    return crossed.error();
  return plan;
}

result<void> filling_plan::cross(place& at) const {
  if (at.ranges == dropped_.ranges.size())
    return {};
  const auto& next = dropped_.ranges[at.ranges];
  if (next.entries.first.value != at.last.index.value + 1)
    return {};
  if (next.before != at.last.hash || next.offsets.first != at.next_offset)
    return refuse("the entries that were dropped from " + std::to_string(next.entries.first.value) +
                  " on do not continue the chain");
  at.last.index = next.entries.last;
  at.last.hash = next.after;
  at.next_offset = next.offsets.end;
  ++at.ranges;
  return {};
}

result<filling_plan::place> filling_plan::follow(std::span<const entry> entries) const {
  auto at = place_;
  for (const auto& e : entries) {
    if (e.partition != partition_)
      return refuse("an entry belongs to partition " + name_of(e.partition));
    if (const auto wrong = objection_to(e, at, up_to_.state.at.index))
      return refuse("entry " + std::to_string(e.index.value) + " does not fit: " + *wrong);
    at.last = position_of(e);
    at.next_offset = offsets_of(e).end;
    at.last_stamp = e.stamped;
    if (auto crossed = cross(at); !crossed)
      return crossed.error();
  }
  return at;
}

bool filling_plan::needs(const entry& e) const {
  if (e.kind == entry_kind::piece)
    return pieces_.count_in({e.index, e.index}) > 0;
  const auto offsets = offsets_of(e);
  const auto range = std::ranges::upper_bound(up_to_.needed, offsets.first, {}, &offset_range::end);
  return e.message_count > 0 && range != up_to_.needed.end() && range->first < offsets.end;
}

void filling_plan::drop(const entry& e) {
  add_dropped(all_dropped_, {{e.index, e.index}, e.previous, e.hash, offsets_of(e)},
              e.message_count);
}

bool filling_plan::holds(const std::string& group, message_offset offset) const {
  const auto found = letters_.find(group);
  return found != letters_.end() && std::ranges::binary_search(found->second, offset);
}

void filling_plan::settle_letter(const std::string& group, message_offset offset) {
  letters_missing_.erase({group, offset});
}

result<filling_plan::place> filling_plan::end() const {
  const auto& state = up_to_.state;
  if (place_.last.index < state.at.index)
    return refuse("entry " + std::to_string(place_.last.index.value + 1) +
                  " is missing, and was not dropped");
  const auto& ranges = dropped_.ranges;
  const bool ends_dropped = !ranges.empty() && ranges.back().entries.last == state.at.index;
  if (place_.last.hash != state.at.hash || place_.next_offset != state.next_offset ||
      (!ends_dropped && place_.last.written != state.at.written))
    return refuse("the log does not lead to the checkpoint at entry " +
                  std::to_string(state.at.index.value));
  if (!letters_missing_.empty()) {
    const auto& [group, offset] = *letters_missing_.begin();
    return refuse("dead letter " + std::to_string(offset.value) + " of group " + group +
                  " is missing");
  }
  if (ends_dropped)
    return place{state.at, state.next_offset, state.last_stamp, place_.ranges};
  return place_;
}

} // namespace waybill
