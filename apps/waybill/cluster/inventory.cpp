// Checks the names and addresses of a cluster's machines, and reads and writes cluster.json.
#include "apps/waybill/cluster/inventory.hpp"

#include "apps/waybill/common/text.hpp"
#include "config/options.hpp"
#include "net/admin/json.hpp"
#include "net/admin/operation.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <locale>
#include <set>
#include <sstream>

namespace waybill::cli::cluster {

namespace {

constexpr std::size_t machine_name_bytes_max = 64; ///< of a certificate's common name

std::string lowercase(std::string text) {
  for (auto& each : text)
    if (each >= 'A' && each <= 'Z')
      each = static_cast<char>(each - 'A' + 'a');
  return text;
}

std::string as_typed(const std::string& text) { return "`" + printable(text, 80) + "`"; }

/// Also the name of a folder beside the CA's files.
void check_machine_name(const std::string& name) {
  const auto lower = lowercase(name);
  if (!is_valid_name(name) || name.size() > machine_name_bytes_max ||
      !std::isalnum(name.front(), std::locale::classic()))
    throw usage_error{as_typed(name) +
                      " cannot be a node's name: use at most 64 letters, digits, "
                      "dots, hyphens and underscores, and begin with a letter or digit."};
  if (lower.starts_with("ca.") || lower.starts_with("zookeeper.") || lower == "zookeeper-ca.crt" ||
      lower == inventory_file_name || lower == deploy_file_name)
    throw usage_error{as_typed(name) +
                      " cannot be a node's name, because a file of the cluster has it."};
  if (in_addr address{}; ::inet_pton(AF_INET, name.c_str(), &address) == 1)
    throw usage_error{as_typed(name) +
                      " is an address, and cannot be a node's name: write n1=" + name + "."};
}

/// In one spelling, so that a repetition is found.
std::string parse_host(std::string text) {
  if (text.size() > 2 && text.front() == '[' && text.back() == ']')
    text = text.substr(1, text.size() - 2);
  if (in6_addr address{}; ::inet_pton(AF_INET6, text.c_str(), &address) == 1) {
    std::array<char, INET6_ADDRSTRLEN> digits{};
    return ::inet_ntop(AF_INET6, &address, digits.data(), digits.size());
  }
  if (text == "*" || text.ends_with('.') || !parse_listen_address(text + ":1"))
    throw usage_error{as_typed(text) +
                      " is neither a host name nor an IP address. Write it without "
                      "a port, a scheme or a final dot."};
  return lowercase(text);
}

bool is_host_of_one_machine(const std::string& host) {
  if (in_addr address{}; ::inet_pton(AF_INET, host.c_str(), &address) == 1) {
    const auto first_byte = ntohl(address.s_addr) >> 24U;
    return first_byte != 0 && first_byte != 127 && first_byte < 224; // then multicast and broadcast
  }
  const bool is_ipv6 = host.find(':') != std::string::npos;
  return is_ipv6 ? !host.starts_with("::") && !host.starts_with("ff") && !host.starts_with("fe80:")
                 : host != "localhost";
}

void check_distinct(const machine& added, const machine& other, const std::string& advice) {
  const auto& host = added.hosts.front();
  if (lowercase(added.name) == lowercase(other.name))
    throw usage_error{"The cluster already has " + other.name + "=" + joined(other.hosts, ",") +
                      ". Repeat it exactly, or give the new machine another name." + advice};
  if (contains(other.hosts, host) || contains(added.hosts, other.hosts.front()))
    throw usage_error{"The nodes " + other.name + " and " + added.name + " both have the address " +
                      (contains(other.hosts, host) ? host : other.hosts.front()) +
                      ": each node needs its own machine." + advice};
  // A node is recognised by its name among the hosts of a certificate.
  if (contains(other.hosts, lowercase(added.name)) || contains(added.hosts, lowercase(other.name)))
    throw usage_error{"The name of " + other.name + " or " + added.name +
                      " is also a host of the other, so one could pass for the other."};
}

} // namespace

machine parse_machine(const std::string& text) {
  const auto equals = text.find('=');
  if (equals == std::string::npos || equals + 1 == text.size())
    throw usage_error{as_typed(text) + " must be NAME=HOST, such as n1=10.0.0.1."};
  machine parsed{text.substr(0, equals), {}};
  check_machine_name(parsed.name);
  std::istringstream hosts{text.substr(equals + 1)};
  for (std::string host; std::getline(hosts, host, ',');)
    parsed.hosts.push_back(parse_host(host));
  if (!is_host_of_one_machine(parsed.hosts.front()))
    throw usage_error{"Other machines cannot reach " + parsed.name + " at " + parsed.hosts.front() +
                      ". For a cluster on one machine, use `waybill cluster up`."};
  return parsed;
}

std::vector<std::string> parse_ensemble(const std::string& text) {
  const auto servers = parse_server_list(lowercase(text));
  if (!servers || servers->size() > ensemble_servers_max)
    throw usage_error{"--zookeeper takes up to 9 servers as HOST:PORT, separated by commas, not " +
                      as_typed(text) + "."};
  if (std::set<std::string>{servers->begin(), servers->end()}.size() != servers->size())
    throw usage_error{"--zookeeper lists a server twice."};
  return *servers;
}

void add_machines(inventory& to, const std::vector<machine>& machines) {
  const auto known = to.machines.size();
  std::set<std::string> named;
  for (const auto& each : machines) {
    if (!named.insert(lowercase(each.name)).second)
      throw usage_error{"The name " + each.name + " is given twice."};
    if (std::ranges::count(to.machines, each) > 0)
      continue;
    if (to.machines.size() == machines_max)
      throw usage_error{"This command sets up at most " + std::to_string(machines_max) +
                        " machines."};
    for (std::size_t i = 0; i < to.machines.size(); ++i)
      check_distinct(each, to.machines[i],
                     i >= known ? ""
                     : i < to.zookeeper_servers
                         ? " If nothing is deployed yet, begin again in a new directory."
                         : " If " + to.machines[i].name + " is not in use, delete its folder.");
    to.machines.push_back(each);
  }
}

std::string to_text(const inventory& cluster) {
  std::vector<std::string> machines;
  machines.reserve(cluster.machines.size());
  for (const auto& each : cluster.machines)
    machines.push_back(each.name + "=" + joined(each.hosts, ","));
  const json object{{"version", 1},
                    {"machines", machines},
                    {"zookeeper_servers", cluster.zookeeper_servers},
                    {"ensemble", joined(cluster.ensemble, ",")},
                    {"tls", cluster.has_tls},
                    {"root", cluster.root}};
  return object.dump(2) + "\n";
}

inventory parse_inventory(std::string_view text) try {
  const auto object = parse_json(text);
  if (object.at("version") != 1)
    throw usage_error{"It was written by a newer release."};
  inventory read{.machines = {},
                 .zookeeper_servers = object.at("zookeeper_servers").get<std::size_t>(),
                 .has_tls = object.at("tls").get<bool>(),
                 .root = object.at("root").get<std::string>()};
  for (const auto& each : object.at("machines"))
    add_machines(read, {parse_machine(each.get<std::string>())});
  if (read.zookeeper_servers == 0)
    read.ensemble = parse_ensemble(object.at("ensemble").get<std::string>());
  if (read.zookeeper_servers > std::min(read.machines.size(), ensemble_servers_max))
    throw usage_error{"It has too many ZooKeeper servers."};
  if (!read.root.starts_with('/') || !is_valid_name(read.root.substr(1)))
    throw usage_error{"Its root is not a slash followed by a name."};
  return read;
} catch (const json::exception& e) {
  throw usage_error{sentence(printable(e.what(), 200))};
}

std::string host_in_address(const std::string& host) {
  return host.find(':') == std::string::npos ? host : "[" + host + "]";
}

} // namespace waybill::cli::cluster
