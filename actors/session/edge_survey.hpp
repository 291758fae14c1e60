// Asks every node of the cluster for its edge counts, for an audit.
#pragma once

#include "actors/session/admin_calls.hpp"

namespace waybill {

/// Answers the call with a `node_edges` for each node, by name. A node that is down or silent is
/// listed with the reason.
void survey_edges(admin_calls& session, call_id call);

} // namespace waybill
