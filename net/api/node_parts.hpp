// What the HTTP API has of its node.
#pragma once

#include "actors/context.hpp"

#include <functional>
#include <string>

namespace waybill {
class access_log;
class login_desk;
class user_store;
} // namespace waybill

namespace waybill::api {

/// All that is referred to outlives the API.
struct node_parts {
  caf::actor_system& system;
  context_ptr node;
  user_store& users;
  login_desk& logins;
  access_log& trail;
  std::string own_address;  ///< HOST:PORT, where this process reaches its own RPC server
  bool takes_plain = false; ///< from other machines too
  bool only_looks = false;  ///< `http.access = look`
  bool shows_bodies = true; ///< `http.bodies`
  std::function<void(const std::string&)> log; ///< a line for people; any thread
};

} // namespace waybill::api
