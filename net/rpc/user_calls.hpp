// The calls of a session that are about users. On the loop; `over` outlives their promises.
#pragma once

#include "net/rpc/connection.hpp"

namespace waybill::rpc {

using list_users_context =
    capnp::CallContext<wire::Session::ListUsersParams, wire::Session::ListUsersResults>;
using change_user_context =
    capnp::CallContext<wire::Session::ChangeUserParams, wire::Session::ChangeUserResults>;
using ban_node_context =
    capnp::CallContext<wire::Session::BanNodeParams, wire::Session::BanNodeResults>;

[[nodiscard]] kj::Promise<void> list_users(connection& over, list_users_context context);
[[nodiscard]] kj::Promise<void> change_user(connection& over, change_user_context context);
[[nodiscard]] kj::Promise<void> ban_node(connection& over, ban_node_context context);

} // namespace waybill::rpc
