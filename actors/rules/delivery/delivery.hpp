// Both halves of a partition's delivery state in one object, for a caller that is its own log.
// This class is released. A replica keeps the halves apart: see `replicated_state` and `leader`.
#pragma once

#include "actors/rules/delivery/deliveries.hpp"
#include "actors/rules/delivery/groups_state.hpp"

#include <string>
#include <utility>
#include <vector>

namespace waybill {

class delivery : public groups_state, public deliveries {
public:
  using message_facts = waybill::message_facts;
  using wants_key = waybill::wants_key;
  using lookup = message_lookup;

  delivery(const delivery_limits& limits, const partition_snapshot& from)
      : groups_state{limits, from}, deliveries{*this, from.last_stamp} {}

  // As in `groups_state`, with this object's own listener.
  void apply_times(const timed_messages& times, const moment& now) {
    groups_state::apply_times(times, listener(now));
  }
  void apply(const group_record& r, const moment& now) { groups_state::apply(r, listener(now)); }
  std::vector<std::pair<std::string, message_offset>>
  apply(const delivery_record& r, proposal_number own, const moment& now) {
    return groups_state::apply(r, listener(now, own));
  }
  std::vector<message_offset> apply(const redrive_record& r) { return groups_state::apply(r); }
  void apply(const retention_record& r) { groups_state::apply(r, listener({})); }
  std::vector<message_offset> apply(const transfer_record& r, log_index at) {
    return groups_state::apply(r, at);
  }
};

} // namespace waybill
