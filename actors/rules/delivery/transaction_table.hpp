// A partition's prepared messages and their outcomes. Part of the replicated state: only committed
// entries change it. Pure. Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/delivery/home_table.hpp"
#include "actors/rules/delivery/part_table.hpp"
#include "storage/model/transactions.hpp"

#include <span>
#include <vector>

namespace waybill {

/// Committed messages are not listed: they are the ones that are neither undecided nor rolled back.
class transaction_table {
public:
  transaction_table() = default;
  explicit transaction_table(const transactions_snapshot& from);
  [[nodiscard]] transactions_snapshot snapshot() const;

  /// @param first the offset of the message with the first name; later than all that are here
  /// @param of_entry the user, entry and time that the messages share
  void prepare(message_offset first, std::vector<transaction_name> names,
               const undecided_message& of_entry);
  /// The messages of a part, which have no rows of their own.
  void prepare(offset_range messages);
  /// The first decision wins. @returns the part of the record that took effect
  decision_record decide(const decision_record& r);
  /// Retention rolls back the undecided messages before `end`.
  void expire(message_offset end);
  /// Forgets the oldest rollbacks beyond `rollbacks_remembered`, if they end before `needed_from`.
  void forget(message_offset needed_from);
  /// Fixed, because every replica must forget the same.
  static constexpr std::uint64_t rollbacks_remembered = 50'000;

  /// @param end_max no page that ends later is stored or unloaded
  /// @returns the page's ranges; empty: the change has no effect
  std::vector<offset_range> apply(const page_change& change, message_offset end_max);
  [[nodiscard]] const std::vector<rollback_page>& pages() const noexcept { return pages_; }
  [[nodiscard]] std::span<const rollback_page> pages_in(offset_range range) const;
  /// Where the next page begins.
  [[nodiscard]] message_offset paged_end() const {
    return pages_.empty() ? known_from_ : pages_.back().span.end;
  }
  /// The spans of the unloaded pages, as a set.
  [[nodiscard]] std::vector<offset_range> unloaded() const;
  /// The rolled-back ranges that count against `delivery.rolled-back-ranges-max`.
  [[nodiscard]] std::uint64_t unpaged_ranges() const {
    return rolled_back_.range_count() - loaded_ranges_;
  }
  [[nodiscard]] std::uint64_t remembered_ranges() const {
    return rolled_back_.range_count() + unloaded_ranges_;
  }

  /// `unknown` also within an unloaded page. @pre the message is in the log
  [[nodiscard]] transaction_state state_of(message_offset offset) const;
  /// Without the messages of parts.
  [[nodiscard]] const undecided_messages& undecided() const noexcept { return undecided_; }
  /// The next undecided message from that offset on. A part appears with the first message of each
  /// range, in the producer group `transactions_topic`, and with its anchor's receipt as the id.
  [[nodiscard]] std::optional<std::pair<message_offset, undecided_message>>
  next_undecided(message_offset from) const;
  /// The keys of `undecided`, and the messages of parts.
  [[nodiscard]] const offset_set& undecided_offsets() const noexcept { return undecided_offsets_; }
  /// By a decision or by retention. Complete from `known_from` on, but for `unloaded`.
  [[nodiscard]] const offset_set& rolled_back() const noexcept { return rolled_back_; }
  [[nodiscard]] message_offset known_from() const noexcept { return known_from_; }
  [[nodiscard]] const transaction_counts& counts() const noexcept { return counts_; }
  /// Retention must stop there, because only its home ends a transaction.
  [[nodiscard]] message_offset retention_end() const;

  [[nodiscard]] part_table& parts() noexcept { return parts_; }
  [[nodiscard]] const part_table& parts() const noexcept { return parts_; }
  [[nodiscard]] home_table& home() noexcept { return home_; }
  [[nodiscard]] const home_table& home() const noexcept { return home_; }

private:
  friend struct planted_mistakes; // of the simulation
  /// Removes the undecided messages among `ranges`, and adds them to `count`.
  std::vector<offset_range> remove(const std::vector<offset_range>& ranges, tally& count);
  std::uint64_t& range_count_for(const rollback_page& page) {
    return page.is_loaded ? loaded_ranges_ : unloaded_ranges_;
  }

  undecided_messages undecided_;
  offset_set undecided_offsets_;
  offset_set rolled_back_;
  message_offset known_from_;
  transaction_counts counts_;
  part_table parts_;
  home_table home_;
  std::vector<rollback_page> pages_;
  std::uint64_t loaded_ranges_ = 0, unloaded_ranges_ = 0; ///< of `pages_`
};

} // namespace waybill
