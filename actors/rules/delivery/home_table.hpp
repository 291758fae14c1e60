// A home's unfinished transactions, and its names. Part of the replicated state. Pure.
// Source: docs/internals/transactions.md.
#pragma once

#include "actors/rules/delivery/aging_map.hpp"
#include "storage/model/entry.hpp"
#include "storage/model/transaction_records.hpp"

namespace waybill {

class home_table {
public:
  using name_map = aging_map<std::string, registered_name>;

  // Fixed, because every replica must forget the same.
  static constexpr std::size_t names_max = 100'000; ///< of each kind
  static constexpr std::chrono::hours producers_kept_for{7 * 24}, keys_kept_for{24};

  home_table() = default;
  explicit home_table(const home_snapshot& from);
  [[nodiscard]] home_snapshot snapshot() const;

  // ---- Committed entries

  /// Until its `begin` step, the transaction has no parts and times out at once.
  void add_anchor(const entry& e);
  /// The first decision wins. @returns whether the step has taken effect
  bool apply(const transaction_step& step, wall_time now);

  // ---- Questions. Null: there is none.

  [[nodiscard]] bool is_home() const { return reset_.at != wall_time{}; }
  [[nodiscard]] const home_reset& last_reset() const { return reset_; }
  /// By their anchors.
  [[nodiscard]] const std::map<message_offset, home_transaction>& all() const {
    return transactions_;
  }
  [[nodiscard]] const home_transaction* find(const transaction_id& id) const;
  [[nodiscard]] const name_map& producers() const { return producers_; }
  [[nodiscard]] const name_map& keys() const { return keys_; }

private:
  friend struct planted_mistakes; // of the simulation

  [[nodiscard]] name_map& names(name_kind kind) {
    return kind == name_kind::key ? keys_ : producers_;
  }
  void store(registered_name name, wall_time now);
  void begin(home_transaction& row, const transaction_step& step, wall_time now);
  void decide(home_transaction& row, const transaction_step& step, wall_time now);
  void reset(const home_reset& event);

  std::map<message_offset, home_transaction> transactions_;
  name_map producers_, keys_;
  home_reset reset_;
};

} // namespace waybill
