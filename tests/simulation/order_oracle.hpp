// Priorities and the single active consumer in a history: what people set, and what is demanded.
#pragma once

#include "actors/rules/replication/leader.hpp"
#include "actors/rules/serving/requests.hpp"
#include "storage/model/records_codec.hpp"

namespace waybill::simulation {

struct scene;

/// Turns each of the two on or off, if the history has it. @pre `into.ordered` is set
void draw_order(scene& s, policy_update& into);
/// Adds the header `priority`, if the history has priorities. It follows from the body.
void add_priority(const scene& s, message_view& into);
/// The leader has just leased a message of this group.
void check_order(scene& s, const leader& lead, const std::string& group,
                 const delivery_order& what);

} // namespace waybill::simulation
