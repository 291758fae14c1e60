// Checks a log entry by entry: indices, hashes, offsets, and the dropped ranges in between.
#include "actors/rules/books/chain_walk.hpp"

#include <algorithm>

namespace waybill {

namespace {

std::string span_text(const char* one, const char* many, std::uint64_t first, std::uint64_t last) {
  return first == last
             ? one + std::string{" "} + std::to_string(first)
             : many + std::string{" "} + std::to_string(first) + " to " + std::to_string(last);
}
std::string to_text(const index_range& r) {
  return span_text("entry", "entries", r.first.value, r.last.value);
}

} // namespace

std::string to_text(const offset_range& r) {
  return r.first >= r.end ? "no messages"
                          : span_text("message", "messages", r.first.value, r.end.value - 1);
}

/// Keeps the dropped ranges up to the audit's end. Their messages were counted one by one when
/// dropped, and that count must equal the ranges' span.
void chain_walk::check_dropped() {
  tally spanned;
  for (const auto& each : dropped_.ranges)
    spanned += tally_of(each.offsets);
  if (spanned.count != dropped_.messages)
    faults_.add("the dropped ranges cover " + std::to_string(spanned.count) + " messages, but " +
                std::to_string(dropped_.messages) + " were counted when they were dropped");
  dropped = {dropped_.messages, spanned.sum};
  std::erase_if(dropped_.ranges, [&](const dropped_range& each) {
    if (each.entries.first <= end_.index)
      return false;
    dropped -= tally_of(each.offsets); // dropped after the audit's position
    return true;
  });
}

void chain_walk::entry(const waybill::entry& e) {
  if (e.index > end_.index)
    return;
  if (e.partition != partition_) {
    faults_.add(to_text(index_range{e.index, e.index}) + " belongs to another partition");
    return;
  }
  go_on_to(e.index, e.first_offset);
  if (e.index < index_) {
    faults_.add(
        to_text(index_range{e.index, e.index}) + ", with " + to_text(offsets_of(e)) +
        ", is at the wrong position in the log: it is there twice, out of order, or was dropped");
    return;
  }
  check_link(e);
  check_content(e);
  take_messages(e);
  ++entries;
  index_ = log_index{e.index.value + 1};
  previous_ = e.hash;
  written_ = std::max(written_, e.written);
  stamped_ = std::max(stamped_, e.stamped);
}

/// Steps over the dropped and missing entries before `index`.
void chain_walk::go_on_to(log_index index, message_offset first_offset) {
  for (;;) {
    const auto* range = next_dropped();
    if (range && range->entries.first <= index_) {
      ++next_range_;
      over(*range);
    } else if (index_ < index) {
      if (range && range->entries.first < index)
        over_missing(range->entries.first, range->offsets.first);
      else
        over_missing(index, first_offset);
    } else {
      return;
    }
  }
}

void chain_walk::over(const dropped_range& range) {
  const auto name =
      "the dropped range of " + to_text(range.entries) + ", with " + to_text(range.offsets) + ", ";
  if (range.entries.first < index_ || range.entries.last < range.entries.first) {
    faults_.add(name + "does not begin directly after the previous entry");
    return;
  }
  if (range.entries.last > end_.index)
    faults_.add(name + "reaches past entry " + std::to_string(end_.index.value) +
                ", where the audited state ends");
  if (previous_ && range.before != *previous_)
    faults_.add(name + "does not follow the entry before it: the chain is broken at entry " +
                std::to_string(range.entries.first.value));
  if (previous_ && range.offsets.first != offset_)
    faults_.add(name + "should begin with message " + std::to_string(offset_.value));
  if (range.entries.last == end_.index && range.after != end_.hash)
    faults_.add(name + "does not end with the hash that the state has there");
  index_ = log_index{range.entries.last.value + 1};
  previous_ = range.after;
  offset_ = std::max({offset_, range.offsets.first, range.offsets.end});
}

/// The entries from here to before `next_there` are absent, and no dropped range covers them.
void chain_walk::over_missing(log_index next_there, message_offset first_there) {
  faults_.add(to_text(index_range{index_, log_index{next_there.value - 1}}) + ", with " +
                  to_text(offset_range{offset_, first_there}) +
                  (next_there.value - index_.value == 1 ? ", is missing" : ", are missing"),
              fault_names::messages);
  index_ = next_there;
  previous_.reset();
  offset_ = std::max(offset_, first_there);
}

void chain_walk::check_link(const waybill::entry& e) {
  const auto name =
      to_text(index_range{e.index, e.index}) + ", with " + to_text(offsets_of(e)) + ", ";
  if (previous_ && e.previous != *previous_)
    faults_.add(name + "does not follow the entry before it: the chain is broken",
                fault_names::messages);
  if (e.hash != chain_hash(e))
    faults_.add(name + "is damaged: its bytes do not match its hash", fault_names::messages);
  if (e.index == end_.index && position_of(e) != end_)
    faults_.add(name + "is not the one that the state was built from");
  if (e.written < written_)
    faults_.add(name + "was written in an earlier epoch than an entry before it");
  if (e.stamped < stamped_)
    faults_.add(name + "has an earlier timestamp than an entry before it");
}

void chain_walk::check_content(const waybill::entry& e) {
  const auto name = to_text(index_range{e.index, e.index});
  const bool may_carry = is_publish(e.kind) || e.kind == entry_kind::redrive;
  if ((e.message_count > 0 && !may_carry) || (e.message_count == 0 && is_publish(e.kind)))
    faults_.add(name + " is of a kind that does not carry " + std::to_string(e.message_count) +
                " messages");
}

void chain_walk::take_messages(const waybill::entry& e) {
  const auto name = to_text(index_range{e.index, e.index});
  const auto there = offsets_of(e);
  if (there.first < offset_)
    faults_.add(name + " has " + to_text(offset_range{there.first, std::min(offset_, there.end)}) +
                " a second time");
  else if (there.first > offset_)
    faults_.add(to_text(offset_range{offset_, there.first}) + " should come before " + name +
                ", but no entry has them");
  live += tally_of(there);
  // Adds only new offsets: a repeated message is a fault, and is present once.
  add_behind(present, {std::max(there.first, offset_), there.end});
  if (e.kind == entry_kind::prepared)
    add_behind(prepared, {std::max(there.first, offset_), there.end});
  offset_ = std::max(offset_, there.end);
}

void chain_walk::finish() {
  go_on_to(log_index{end_.index.value + 1}, end_offset_);
  if (offset_ != end_offset_)
    faults_.add("the log ends before message " + std::to_string(offset_.value) +
                ", the state before message " + std::to_string(end_offset_.value));
}

} // namespace waybill
