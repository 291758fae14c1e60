// Asks all nodes of a cluster for their alarms at once.
#include "apps/waybill/alarms/node_alarms.hpp"

#include "net/client/ask.hpp"
#include "net/model/node_health.hpp"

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

alarm_list alarm_reader::next(const alarm_list& known, milliseconds wait) {
  if (!relay_)
    try {
      if (!direct_)
        direct_.emplace(impatient_client(c_, address_));
      return direct_->alarms_after(known, wait);
    } catch (const client_error& e) {
      if (e.code() != ec::not_allowed || address_ == c_.servers)
        throw;
      direct_.reset();
      relay_.emplace(impatient_client(c_, c_.servers));
    }
  std::this_thread::sleep_for(wait);
  auto list = ask(*relay_, model::peer_alarms_request{node_});
  if (list.started == known.started) {
    std::erase_if(list.changes,
                  [&known](const alarm_info& each) { return each.number <= known.last; });
    list.missed = list.changes.empty() ? 0 : list.changes.front().number - known.last - 1;
  }
  return list;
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
        one.list = alarm_reader{c, one.node, address}.next({}, {});
      } catch (const std::exception& e) {
        one.why = e.what();
      }
    });
  }
  asking.clear(); // joins them
  return all;
}

} // namespace waybill::cli
