// Merges the lists of nodes that a client is told, and decides when their addresses need TLS.
#include "net/client/node_directory.hpp"

#include <algorithm>

namespace waybill::client_parts {

bool is_dialable(std::string_view address) {
  return address.find(':') != address.npos && address.find_first_of(", ") == address.npos &&
         !address.starts_with('/') && !address.starts_with("unix:") &&
         !address.starts_with("unix-abstract:") && !address.starts_with("[unix");
}

node_directory::node_directory(known_cluster earlier) : cluster_{std::move(earlier)} {
  learn(std::exchange(cluster_.nodes, {}));
}

void node_directory::connected(given_session session) {
  given_ = std::move(session);
  cluster_.user = given_.user;
  if (given_.is_tls || (given_.sends_secret && given_.port == 0))
    cluster_.needs_tls = true;
}

void node_directory::learn(const std::vector<known_node>& nodes) {
  std::vector<known_node> merged;
  const auto add = [&merged](const known_node& each) {
    if (merged.size() < nodes_max && !each.name.empty() && is_dialable(each.address) &&
        std::ranges::find(merged, each.name, &known_node::name) == merged.end())
      merged.push_back(each);
  };
  std::ranges::for_each(nodes, add);
  // Behind a tunnel, a node's loopback address is somebody else's port on the client's machine.
  const auto reached = std::ranges::find(merged, given_.node, &known_node::name);
  if (given_.sends_secret && reached != merged.end() &&
      !reached->address.ends_with(":" + std::to_string(given_.port)))
    cluster_.needs_tls = true;
  std::ranges::for_each(cluster_.nodes, add);
  cluster_.nodes = std::move(merged);
}

bool node_directory::shares_a_process(const std::vector<known_node>& nodes) const {
  return std::ranges::any_of(nodes, [this](const known_node& each) {
    const auto known = std::ranges::find(cluster_.nodes, each.name, &known_node::name);
    return known != cluster_.nodes.end() && each.started != 0 && known->started == each.started;
  });
}

} // namespace waybill::client_parts
