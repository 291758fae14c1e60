// Length limits in a history: which ones people set, and what is demanded of them.
#pragma once

#include "actors/rules/replication/leader.hpp"
#include "actors/rules/serving/requests.hpp"

namespace waybill::simulation {

struct scene;

/// Adds limits to the update, if the history has them. A group keeps its overflow mode.
void draw_limits(scene& s, std::uint32_t group, policy_update& into);
/// The leader has just appended a batch. @param before where the log ended until then
void check_length(scene& s, const leader& lead, message_offset before);
/// A committed dead letter with the reason `overflow` needs a group that has a mode for it.
void check_overflow(scene& s, const delivery_record& record);

} // namespace waybill::simulation
