// What the HTTP API has of its node.
#pragma once

#include "config/limits.hpp"

#include <memory>
#include <string>
#include <vector>

namespace waybill {
class figures_board;
class login_desk;
class user_store;
} // namespace waybill

namespace waybill::frontend {
class request_dispatcher;
}

namespace waybill::tls {
class key_ring;
}

namespace waybill::api {

/// All that is referred to outlives the API.
struct node_parts {
  std::shared_ptr<frontend::request_dispatcher> requests; ///< the only way to the node's actors
  const limits& bounds;
  figures_board& metrics;
  user_store& users;
  login_desk& logins;
  std::string name;
  bool is_clustered = false;
  bool takes_plain = false; ///< from other machines too
  bool only_looks = false;  ///< `http.access = look`
  bool shows_bodies = true; ///< `http.bodies`
  /// The port of each listener, by RabbitMQ's name of its protocol.
  std::vector<std::pair<std::string, std::uint16_t>> listeners{};
  std::shared_ptr<const tls::key_ring> keys{};
};

} // namespace waybill::api
