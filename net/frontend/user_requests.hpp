// The requests about users and bans, which no actor answers. For admin_requests.cpp.
#pragma once

#include "net/frontend/admin_requests.hpp"
#include "net/model/calls.hpp"

namespace waybill::frontend {

void serve(client_context& client, const model::list_users_request& request,
           const model::answer_handler& then);
void serve(client_context& client, const model::change_user_request& request,
           const model::answer_handler& then);
void serve(client_context& client, const model::ban_node_request& request,
           const model::answer_handler& then);

} // namespace waybill::frontend
