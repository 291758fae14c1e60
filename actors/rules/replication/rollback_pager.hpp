// The part of a leader that moves old rollbacks to the state store, looks them up there, and loads
// them again before a group can meet them. Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/delivery/offset_set.hpp"
#include "storage/model/error.hpp"
#include "storage/model/transactions.hpp"

#include <set>

namespace waybill {

class leader;
class transaction_table;

/// Reads block briefly. @errors of each: the store's; `overloaded`: it lacks a page, as it may for
/// a moment after a replay
class rollback_pager {
public:
  explicit rollback_pager(leader& of) : leader_{of} {}

  /// The rolled-back messages of the range that `transaction_table::rolled_back` lacks.
  [[nodiscard]] result<std::vector<offset_range>> unloaded_in(offset_range range);
  /// As that of the table, but also within unloaded pages.
  [[nodiscard]] result<transaction_state> state_of(message_offset offset);

  /// Makes sure that the range's pages are loaded when the entry that is appended next is applied.
  [[nodiscard]] result<void> load(offset_range range);
  /// For a record that may give a group the messages from there on.
  [[nodiscard]] result<void> load_from(message_offset first) {
    return load({first, message_offset{UINT64_MAX}});
  }
  /// For a record that may move the messages before `end` to the trash, although no group has them.
  [[nodiscard]] result<void> load_before(message_offset end);

  /// Whether `page_out` may have something to do.
  [[nodiscard]] bool has_work() const;
  /// Stores and unloads pages.
  void page_out();

private:
  [[nodiscard]] const transaction_table& table() const;
  [[nodiscard]] bool needs_page() const;
  [[nodiscard]] std::vector<page_change> due_changes() const;
  /// Brings an unloaded page into `cached_`.
  [[nodiscard]] result<void> read(const rollback_page& page);

  leader& leader_;
  std::set<message_offset> loading_, paging_out_; ///< the ends of pages with uncommitted changes
  std::chrono::milliseconds idle_until_{};
  message_offset cached_end_;
  offset_set cached_;
};

} // namespace waybill
