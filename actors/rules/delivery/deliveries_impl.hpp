// What `deliveries` holds: a dispatcher for each group of the replicated half.
#pragma once

#include "actors/rules/delivery/deliveries.hpp"
#include "actors/rules/delivery/dispatch.hpp"
#include "actors/rules/delivery/gathering.hpp"
#include "actors/rules/delivery/groups_content.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace waybill {

struct deliveries::impl final : groups_listener {
  struct member {
    const group& state;
    dispatch leading;
  };
  struct member_view {
    const group& state;
    const dispatch& leading;
  };

  impl(const groups_state::content& replicated, wall_time last_stamp);

  const groups_state::content& state;
  /// A member never moves. A dormant group has none: see `is_dormant`.
  std::map<std::string, member, std::less<>> groups;
  arrival_times arrivals;
  const dispatch of_dormant{state.bounds, state.timed, arrivals, state.transactions,
                            state.compaction.horizon};
  bool begun = false;
  bool is_closing = false;
  gathering gathered;
  std::map<consumer_id, member*> consumers;
  std::vector<consumer_id> ended;
  std::size_t seeks_appended = 0; ///< and purges: by this leader, and not applied yet
  std::set<message_offset> wanted;
  std::string last_group;    ///< got the last delivery: the next group is served first
  std::string last_examined; ///< likewise, for filters
  wall_time latest;          ///< of any replica's clock, as far as the log tells
  // The entry that is being applied.
  moment applied_at;
  dispatch::origin applied_from = dispatch::origin::elsewhere;

  /// A wall clock that never falls, like the stamps of the log. Else retries would wait
  /// longer on a node whose clock is behind the last leader's.
  [[nodiscard]] moment timely(const moment& told) {
    latest = std::max(latest, told.wall);
    return {told.steady, latest, latest - told.clock()};
  }
  /// Wakes a dormant group, until the next proposal.
  member* find(std::string_view name);
  [[nodiscard]] std::optional<member_view> peek(std::string_view name) const;
  /// Kafka's groups get no deliveries. They need a dispatcher only while messages can expire.
  [[nodiscard]] bool is_dormant(const group& g) const;
  void wake_all();
  member* of(consumer_id who) {
    const auto found = consumers.find(who);
    return found == consumers.end() ? nullptr : found->second;
  }
  member& add(const group& g);
  dispatch& of(const group& g) { return find(g.name())->leading; }

  void created(const group& g) override { add(g); }
  void removed(const group& g) override;
  void policy_changed(const group& g) override { of(g).policy_changed(g, state.next); }
  void committed(offset_range messages) override;
  void released(const group& g, const std::vector<offset_range>& messages) override;
  void timed_arrived(message_offset offset) override;
  void expiries_arrived() override;
  void settled(const group& g, offset_range messages) override { of(g).settled(messages); }
  void started(const group& g, message_offset offset) override {
    of(g).started(g, offset, applied_at);
  }
  void failed(const group& g, message_offset offset) override {
    of(g).failed(g, offset, applied_from, applied_at);
  }
  void passed(const group& g, message_offset end) override;
  void reopened(const group& g, const std::vector<offset_range>& messages) override;
  void seek_begins(const group_record& record) override;
};

} // namespace waybill
