// One partition's parts of transactions. Part of the replicated state. Pure.
// Source: docs/internals/transactions.md.
#pragma once

#include "actors/rules/delivery/aging_map.hpp"
#include "actors/rules/delivery/offset_set.hpp"
#include "storage/model/entry.hpp"
#include "storage/model/transaction_records.hpp"

namespace waybill {

/// Of a group's positions the one that was sent last wins, whenever their transactions end.
[[nodiscard]] inline bool supersedes(const held_position& later, const held_position& held) {
  return held.group == later.group && held.number < later.number;
}

class part_table {
public:
  part_table() = default;
  explicit part_table(const parts_snapshot& from);
  [[nodiscard]] parts_snapshot snapshot() const;

  // ---- Committed entries. A step that comes too late changes nothing, on every replica alike.

  /// @pre held acks are unsettled messages of a group that exists
  /// @returns whether the step has taken effect
  bool apply(const transaction_step& step, const entry& e);
  /// Adds a prepared batch to its part. @returns false: it has no open part
  [[nodiscard]] bool add_batch(const publish_body& body, const entry& e);
  void forget_group(const std::string& group);

  // ---- Questions. Null: there is none.

  [[nodiscard]] const std::map<transaction_id, transaction_part>& all() const { return parts_; }
  [[nodiscard]] const transaction_part* find(const transaction_id& id) const;
  /// The part that takes this producer's batches.
  [[nodiscard]] const transaction_part* open_part_of(const transaction_producer& producer) const;
  /// Whether the producer's name is known to have a later epoch.
  [[nodiscard]] bool is_fenced(const transaction_producer& producer) const;

  struct owned_range {
    const transaction_part* part = nullptr;
    const part_range* range = nullptr;
  };
  /// The first range that ends after `offset`.
  [[nodiscard]] owned_range range_from(message_offset offset) const;
  [[nodiscard]] std::size_t range_count() const { return ranges_.size(); }

  /// The group's messages whose acks are held.
  [[nodiscard]] const offset_set& held_in(std::string_view group) const;
  [[nodiscard]] bool holds_position(std::string_view group) const {
    return positions_.contains(group);
  }
  [[nodiscard]] bool has_holds(std::string_view group) const {
    return held_.contains(group) || holds_position(group);
  }
  /// Of the group's held positions, ascending.
  [[nodiscard]] std::vector<position_number> numbers_held_for(const std::string& group) const;
  /// The lowest message that a part has prepared or holds.
  [[nodiscard]] std::optional<message_offset> first_message() const;
  /// 0: no member has read the group's position lately.
  [[nodiscard]] std::uint64_t fence_of(const std::string& group) const;

private:
  friend struct planted_mistakes; // of the simulation

  transaction_part& find_or_open(const transaction_id& id, const entry& e);
  bool open(const transaction_step& step, const entry& e);
  bool hold_acks(const transaction_step& step, const entry& e);
  bool hold_position(const transaction_step& step, const entry& e);
  void supersede(const held_position& later);
  bool seal(const transaction_step& step, log_index at);
  bool end(const transaction_step& step, wall_time now);
  void note_progress(const transaction_step& step, wall_time now);
  void forget_old(wall_time now);

  std::map<transaction_id, transaction_part> parts_;
  aging_map<std::uint64_t, producer_progress> producers_;
  aging_map<std::string, read_fence> fences_;

  // Indexes of `parts_`.
  std::map<message_offset, transaction_id> ranges_; ///< by their ends
  std::map<std::string, offset_set, std::less<>> held_;
  std::multiset<std::string, std::less<>> positions_;
};

} // namespace waybill
