// The calls of an admin session about nodes, placement and the cluster's version.
#pragma once

#include "actors/session/admin_calls.hpp"

namespace waybill {

void serve(admin_calls& session, call_id call, const list_nodes_call& request);
void serve(admin_calls& session, call_id call, const finalize_call& request);
void serve(admin_calls& session, call_id call, const set_membership_call& request);
void serve(admin_calls& session, call_id call, const move_partition_call& request);
void serve(admin_calls& session, call_id call, const force_leader_call& request);
void serve(admin_calls& session, call_id call, const adopt_call& request);

} // namespace waybill
