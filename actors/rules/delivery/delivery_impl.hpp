// What the delivery rules of one partition keep: its groups side by side, and what they have
// settled in common. For delivery*.cpp alone.
#pragma once

#include "actors/rules/delivery/delivery.hpp"
#include "actors/rules/delivery/dispatch.hpp"
#include "actors/rules/delivery/gathering.hpp"
#include "actors/rules/delivery/group.hpp"
#include "actors/rules/delivery/offset_set.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace waybill {

struct delivery::impl {
  struct member {
    group state;
    dispatch leading;
  };

  delivery_limits bounds;
  message_offset next;
  std::map<std::string, member, std::less<>> groups; ///< members never move
  std::vector<addressed_range> addressed;            ///< ascending
  offset_set settled_by_all;
  timed_messages timed;
  std::optional<message_offset> kept_from; ///< retention: settled messages behind it stay

  // The leader's.
  bool begun = false;
  gathering gathered;
  std::map<consumer_id, member*> consumers;
  std::vector<consumer_id> ended;
  std::size_t seeks_appended = 0; ///< or purges; by this leader, and not applied
  std::set<message_offset> wanted;
  std::string last_group; ///< the last that something went out to: the one after it comes first
  wall_time latest{};     ///< that any replica's clock has said, as far as the log tells

  /// A wall clock that does not fall, as the stamps of the log: where this node's is behind the
  /// last leader's, what waits would wait longer by so much.
  [[nodiscard]] moment timely(const moment& told) {
    latest = std::max(latest, told.wall);
    return {told.steady, latest};
  }

  member* find(std::string_view group) {
    const auto found = groups.find(group);
    return found == groups.end() ? nullptr : &found->second;
  }
  member* of(consumer_id who) {
    const auto found = consumers.find(who);
    return found == consumers.end() ? nullptr : found->second;
  }
  /// What every group has settled and is in the log.
  [[nodiscard]] offset_set settled_in_common() const;
  /// What of a set may be gone: no group gets it again.
  [[nodiscard]] offset_set not_kept(offset_set some) const;
  /// What no group gets again whatever it does: it may be gone.
  [[nodiscard]] offset_set settled_for_good() const;
  /// Before a group gets what others have settled: what may be gone is settled for good.
  void settle_for_good() { settled_by_all = settled_for_good(); }
  void prune_addressed();
  [[nodiscard]] bool is_settled_for_good(message_offset offset) const;
  void forget_times(offset_range settled);
  void create(const group_record& r, const moment& now);
  void remove(const group_record& r);
  void seek(const group_record& r, const moment& now);
  void purge(const group_record& r);
  void let_go(const group_record& r);
  /// @returns the dead letters that are held from now on
  std::vector<message_offset> apply(const group_changes& what, dispatch::origin from,
                                    const moment& now);
};

} // namespace waybill
