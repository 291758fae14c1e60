// What `groups_state` holds. For the two halves of the delivery state alone.
#pragma once

#include "actors/rules/delivery/expiry_runs.hpp"
#include "actors/rules/delivery/group.hpp"
#include "actors/rules/delivery/groups_state.hpp"
#include "actors/rules/delivery/offset_set.hpp"
#include "actors/rules/delivery/transaction_table.hpp"

#include <map>
#include <string>
#include <vector>

namespace waybill {

struct groups_state::content {
  delivery_limits bounds;
  message_offset next;
  std::map<std::string, group, std::less<>> groups; ///< a group never moves
  std::vector<addressed_range> addressed;           ///< ascending
  offset_set settled_by_all;
  timed_messages timed;
  expiry_runs expiries;
  std::optional<message_offset> kept_from; ///< retention keeps settled messages from here on
  bool is_closed = false;
  transaction_table transactions;

  [[nodiscard]] group* find(std::string_view name) {
    const auto found = groups.find(name);
    return found == groups.end() ? nullptr : &found->second;
  }
  /// Messages in the log that every group has settled, without the undecided ones.
  [[nodiscard]] offset_set settled_in_common() const;
  /// The part of a set that retention does not keep.
  [[nodiscard]] offset_set not_kept(offset_set some) const;
  /// Messages that no group gets again, whatever it does. They may be gone from the log.
  [[nodiscard]] offset_set settled_for_good() const;
  [[nodiscard]] bool is_settled_for_good(message_offset offset) const;
  [[nodiscard]] bool is_settled_for_good(offset_range range) const;
  /// Comes before a group gets what others have settled.
  void settle_for_good() { settled_by_all = settled_for_good(); }
  /// The group's prepared messages that wait for a decision.
  [[nodiscard]] offset_set undecided_in(const group& g) const {
    return g.unsettled_of(transactions.undecided_offsets(), next);
  }
  /// Forgets redrives and rollbacks that no group can meet again.
  void prune();
  void prune_addressed();
  void prune_rollbacks();
  void forget_times(offset_range settled);
  void create(const group_record& r, groups_listener* listener);
  void remove(group& g, groups_listener* listener);
  void seek(group& g, const group_record& r, groups_listener* listener);
  void purge(group& g, const group_record& r, groups_listener* listener);
  void commit(group& g, const group_record& r, groups_listener* listener);
  void change(group& g, const group_record& r, groups_listener* listener);
  /// @returns the new dead letters
  std::vector<message_offset> apply(const group_changes& changes, groups_listener* listener);
};

} // namespace waybill
