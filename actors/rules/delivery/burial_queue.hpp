// The messages of a group that are to become dead letters and are in no proposal yet, each with its
// cause. It ends with the leader. Pure. Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/delivery/group.hpp"

namespace waybill {

/// A message has expired, unless another cause is noted. An overflow is noted while the message is
/// in the queue, and the other causes until it is settled.
class burial_queue {
public:
  [[nodiscard]] const offset_set& waiting() const noexcept { return waiting_; }
  void add(offset_range range) { waiting_.add(range); }
  /// @returns how many were waiting
  std::uint64_t remove(offset_range range) {
    overflowed_.remove(range);
    return waiting_.remove(range);
  }
  /// These are settled.
  void forget(offset_range range) {
    given_up_.remove(range);
    if (!invalid_.empty())
      invalid_.erase(invalid_.lower_bound(range.first), invalid_.lower_bound(range.end));
  }

  void note_overflow(offset_range range) { overflowed_.add(range); }
  /// The filter cannot evaluate it.
  void note_invalid(message_offset offset, std::string reason) {
    invalid_.emplace(offset, std::move(reason));
  }
  /// It was taken out of its proposal, and keeps its cause.
  void note_postponed(const dead_letter& letter) {
    if (letter.why != failed_because::expired)
      given_up_.add(just(letter.offset));
    if (letter.why == failed_because::overflow)
      overflowed_.add(just(letter.offset));
  }
  [[nodiscard]] bool is_given_up(message_offset offset) const { return given_up_.contains(offset); }
  [[nodiscard]] std::uint64_t overflowed_count() const noexcept { return overflowed_.count(); }
  [[nodiscard]] std::uint64_t invalid_count() const noexcept { return invalid_.size(); }

  /// The message's attempts, with the cause that its dead letter names.
  [[nodiscard]] attempts_state record_of(const group& g, message_offset offset) const {
    const auto found = g.attempts().find(offset);
    auto record = found == g.attempts().end() ? attempts_state{} : found->second;
    if (const auto invalid = invalid_.find(offset); invalid != invalid_.end()) {
      record.why = failed_because::filter;
      record.reason = invalid->second;
    } else if (overflowed_.contains(offset)) {
      record.why = failed_because::overflow;
    } else if (!is_given_up(offset)) {
      record.why = failed_because::expired;
    }
    return record;
  }

private:
  friend class dispatch_checker;
  offset_set waiting_, overflowed_, given_up_;
  std::map<message_offset, std::string> invalid_;
};

} // namespace waybill
