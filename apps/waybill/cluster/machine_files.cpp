// Fills in the templates for one machine.
//
// ZooKeeper's servers talk to each other with their own TLS. Its C client has none, so a node
// reaches server N at a port of its own loopback, which stunnel forwards unless the server is
// there.
#include "apps/waybill/cluster/machine_files.hpp"

#include "apps/waybill/common/text.hpp"
#include "config/options.hpp"

namespace waybill::cli::cluster {

namespace {

constexpr std::size_t first_loopback_port = 2181;
constexpr std::uint16_t tunnel_port = 2281;

using template_values = std::map<std::string, std::string>;

std::string filled(std::string_view name, const template_values& values) {
  std::string text{templates().at(name)};
  for (const auto& [key, value] : values) {
    const auto placeholder = "@" + key + "@";
    for (auto at = text.find(placeholder); at != std::string::npos;
         at = text.find(placeholder, at + value.size()))
      text.replace(at, placeholder.size(), value);
  }
  return text;
}

std::string local_port(std::size_t server) { return std::to_string(first_loopback_port + server); }

/// stunnel takes an IPv6 address without brackets. @param checks how the server is verified
std::string tunnel_to(std::size_t server, const listen_address& address,
                      const std::string& checks) {
  return "\n[to-zookeeper-" + std::to_string(server + 1) +
         "]\nclient = yes\naccept = 127.0.0.1:" + local_port(server) +
         "\nconnect = " + address.host + ":" + std::to_string(address.port) + "\n" + checks;
}

std::string tunnels_to_ensemble(const inventory& cluster) {
  std::string text;
  for (std::size_t i = 0; i < cluster.ensemble.size(); ++i) {
    const auto address = parse_listen_address(cluster.ensemble[i]).value_or(listen_address{});
    const bool is_name = address.host.find(':') == std::string::npos &&
                         address.host.find_first_not_of("0123456789.") != std::string::npos;
    text += tunnel_to(i, address,
                      std::string{"CAfile = /etc/waybill/tls/zookeeper-ca.crt\n"} +
                          (is_name ? "checkHost = " : "checkIP = ") + address.host + "\n");
  }
  return text;
}

std::string own_tunnels(const inventory& cluster, std::size_t index) {
  const std::string authority = "CAfile = /etc/waybill/tls/ca.crt\n";
  std::string text;
  for (std::size_t i = 0; i < cluster.zookeeper_servers; ++i) {
    const auto& server = cluster.machines[i];
    if (i != index)
      text += tunnel_to(i, {server.hosts.front(), tunnel_port},
                        authority + "checkHost = " + server.name + "\n");
  }
  if (index >= cluster.zookeeper_servers)
    return text;
  // A name may resolve to either family. `::` accepts both where the kernel has IPv6, and stunnel
  // needs only one of a service's addresses.
  const auto port = std::to_string(tunnel_port) + "\n";
  const bool is_ipv4 =
      cluster.machines[index].hosts.front().find_first_not_of("0123456789.") == std::string::npos;
  text += "\n[zookeeper]\n" + (is_ipv4 ? "" : "accept = :::" + port) + "accept = 0.0.0.0:" + port +
          "connect = 127.0.0.1:" + local_port(index) + "\n" + authority;
  return text;
}

std::string coordinator_servers(const inventory& cluster) {
  if (!cluster.has_tls)
    return joined(cluster.ensemble, ",");
  std::vector<std::string> servers(cluster.zookeeper_servers + cluster.ensemble.size());
  for (std::size_t i = 0; i < servers.size(); ++i)
    servers[i] = "127.0.0.1:" + local_port(i);
  return joined(servers, ",");
}

std::string quorum_lines(const inventory& cluster) {
  std::string text;
  for (std::size_t i = 0; i < cluster.zookeeper_servers; ++i)
    text += "server." + std::to_string(i + 1) + "=" +
            host_in_address(cluster.machines[i].hosts.front()) + ":2888:3888\n";
  return text;
}

} // namespace

std::map<std::string, std::string> files_of_machine(const inventory& cluster, std::size_t index) {
  const auto& own = cluster.machines.at(index);
  const bool runs_zookeeper = index < cluster.zookeeper_servers;
  const template_values values{{"name", own.name},
                               {"host", own.hosts.front()},
                               {"advertise", host_in_address(own.hosts.front())},
                               {"servers", coordinator_servers(cluster)},
                               {"root", cluster.root},
                               {"myid", runs_zookeeper ? std::to_string(index + 1) : ""},
                               {"client_port", local_port(index)},
                               {"quorum", quorum_lines(cluster)},
                               {"tunnels", cluster.ensemble.empty()
                                               ? own_tunnels(cluster, index)
                                               : tunnels_to_ensemble(cluster)}};
  std::vector<std::string> names{"install", "waybilld.ini"};
  if (cluster.has_tls)
    names.insert(names.end(), {"stunnel.conf", "tunnel", "waybill-tunnel.service"});
  if (runs_zookeeper)
    names.insert(names.end(), {"zoo.cfg", "waybill-zookeeper.service"});
  std::map<std::string, std::string> files;
  for (const auto& name : names)
    files[name] = filled(name, values);
  return files;
}

} // namespace waybill::cli::cluster
