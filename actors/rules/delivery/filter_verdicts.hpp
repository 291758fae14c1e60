// Which messages of a group still need the verdict of its filter. It ends with the leader. Pure.
// Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/delivery/group.hpp"
#include "actors/rules/delivery/transaction_table.hpp"

namespace waybill {

/// What one turn of examinations goes by.
struct examination {
  message_offset next;
  std::span<const addressed_range> addressed; ///< redriven messages pass every filter
  const filter_lookup& look;
  const gap_lookup& gap_end;
};

/// A verdict is no state: a message that matches stays where it is. Undecided messages are examined
/// after their commit, or one that is rolled back could become a dead letter. Offsets below
/// compaction's horizon are examined even without a filter, to settle the gaps.
class filter_verdicts {
public:
  /// Both outlive this.
  filter_verdicts(const transaction_table& transactions, const message_offset& horizon)
      : transactions_{&transactions}, horizon_{&horizon} {}

  /// Whether the verdicts are those of this policy.
  [[nodiscard]] bool follows(const group_policy& policy) const {
    return filter_ == policy.filter && has_leases_ == (policy.kind == group_kind::leases);
  }
  /// Every unsettled message needs a verdict again.
  void restart(const group& g, message_offset next);
  void list_arrivals(const group& g, message_offset next);
  /// These need a verdict again. @pre they are not settled
  void list(offset_range range);
  void note_examined(offset_range range) { unexamined_.remove(range); }
  /// These are settled.
  void forget(offset_range range) {
    unexamined_.remove(range);
    ahead_.remove(range);
  }

  [[nodiscard]] const offset_set& unexamined() const noexcept { return unexamined_; }
  /// Roughly: the newest messages count even if they are settled or undecided.
  [[nodiscard]] std::uint64_t unexamined_count(message_offset next) const {
    return filter_.empty() ? 0 : unexamined_.count() + (next.value - listed_end_.value);
  }
  [[nodiscard]] bool is_in_use() const { return end() != message_offset{}; }
  [[nodiscard]] bool needs_verdict(message_offset offset) const {
    return offset < end() && (offset >= listed_end_ || unexamined_.contains(offset));
  }
  [[nodiscard]] bool may_be_compacted(message_offset offset) const { return offset < *horizon_; }

  // ---- Examining
  void begin_examining() noexcept { is_due_ = is_stalled_ = false; }
  /// None: the message is not in memory.
  [[nodiscard]] std::optional<filter_verdict> verdict_of(const group& g, const examination& with,
                                                         message_offset offset) const;
  /// The messages that match, and lay beyond the cursor at the last examination.
  [[nodiscard]] const offset_set& ahead() const noexcept { return ahead_; }
  void note_ahead(message_offset offset) { ahead_.add(just(offset)); }
  void note_cursor(message_offset cursor) { ahead_.remove({message_offset{}, cursor}); }
  /// This examination waits for a read or for burials.
  void stall() noexcept { is_stalled_ = true; }
  [[nodiscard]] bool is_stalled() const noexcept { return is_stalled_; }
  /// There is work that no other event would bring a turn for.
  void request_turn() noexcept { is_due_ = true; }
  [[nodiscard]] bool is_due() const noexcept { return is_due_; }

  // ---- Delivering
  void begin_delivering() noexcept { is_awaited_ = false; }
  /// Whether a delivery has to stop at this message. A verdict is then awaited.
  [[nodiscard]] bool stops_delivery(const group& g, message_offset offset);
  [[nodiscard]] bool is_awaited() const noexcept { return is_awaited_; }

private:
  /// Later messages need no verdict.
  [[nodiscard]] message_offset end() const;

  const transaction_table* transactions_;
  const message_offset* horizon_;
  std::string filter_;
  bool has_leases_ = true;
  message_offset listed_end_; ///< later messages need a verdict, and are not in `unexamined_` yet
  offset_set unexamined_;     ///< unsettled, not undecided, and without a verdict
  offset_set ahead_;
  bool is_awaited_ = false, is_stalled_ = false, is_due_ = false;
};

} // namespace waybill
