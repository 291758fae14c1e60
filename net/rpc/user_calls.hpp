// The calls of a session that are about users. On the loop.
#pragma once

#include "net/frontend/client_context.hpp"
#include "net/waybill.capnp.h"

namespace waybill::rpc {

using list_users_context =
    capnp::CallContext<wire::Session::ListUsersParams, wire::Session::ListUsersResults>;
using change_user_context =
    capnp::CallContext<wire::Session::ChangeUserParams, wire::Session::ChangeUserResults>;
using ban_node_context =
    capnp::CallContext<wire::Session::BanNodeParams, wire::Session::BanNodeResults>;

[[nodiscard]] kj::Promise<void> list_users(frontend::client_context& client,
                                           list_users_context context);
[[nodiscard]] kj::Promise<void> change_user(frontend::client_context& client,
                                            change_user_context context);
[[nodiscard]] kj::Promise<void> ban_node(frontend::client_context& client,
                                         ban_node_context context);

} // namespace waybill::rpc
