// Asks all nodes of a cluster for their alarms at once.
#include "apps/waybill/alarms/node_alarms.hpp"

#include <thread>

namespace waybill::cli {

client_options impatient_options() {
  client_options options;
  options.name = "waybill-cli";
  options.call_timeout = options.connect_timeout = alarms_within;
  options.log = [](const std::string&) {}; // a node that does not answer is reported by name
  return options;
}

client impatient_client(const context& c, const std::string& servers) {
  auto options = impatient_options();
  options.learns_nodes = false;
  return servers == c.servers ? c.as.open(servers, std::move(options))
                              : c.as.open_node(servers, std::move(options));
}

std::string address_of(const node_info& node, std::size_t nodes, const std::string& servers) {
  return node.clients.empty() && nodes == 1 ? servers : node.clients;
}

std::vector<told_alarms> ask_for_alarms(const std::vector<node_info>& nodes, const context& c) {
  std::vector<told_alarms> all(nodes.size());
  std::vector<std::jthread> asking;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    all[i].node = nodes[i];
    const auto address = address_of(nodes[i], nodes.size(), c.servers);
    if (address.empty()) {
      all[i].why = "it is down";
      continue;
    }
    asking.emplace_back([&one = all[i], &c, address] {
      try {
        one.list = impatient_client(c, address).alarms();
      } catch (const std::exception& e) {
        one.why = e.what();
      }
    });
  }
  asking.clear(); // joins them
  return all;
}

} // namespace waybill::cli
