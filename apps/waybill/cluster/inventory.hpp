// The machines of a cluster, as `waybill cluster init` is told them and records them. No I/O.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace waybill::cli::cluster {

inline constexpr const char* inventory_file_name = "cluster.json";
inline constexpr const char* deploy_file_name = "deploy";
inline constexpr std::size_t machines_max = 100, ensemble_servers_max = 9;

/// Every text in it is safe in a shell script, a path and a configuration file.
struct machine {
  std::string name;
  /// The first is where nodes and clients connect. The others are only in the certificate.
  std::vector<std::string> hosts;
  friend bool operator==(const machine&, const machine&) = default;
};

struct inventory {
  std::vector<machine> machines;
  /// So many of the first machines run ZooKeeper. 0: `ensemble` is used.
  std::size_t zookeeper_servers = 0;
  std::vector<std::string> ensemble{}; ///< HOST:PORT of servers that somebody else runs
  bool has_tls = true;                 ///< to `ensemble`
  std::string root = "/waybill";
};

/// `NAME=HOST[,HOST…]`. @throws usage_error
[[nodiscard]] machine parse_machine(const std::string& text);
/// Comma-separated HOST:PORT. @throws usage_error
[[nodiscard]] std::vector<std::string> parse_ensemble(const std::string& text);
/// Appends those that the inventory does not have yet.
/// @throws usage_error a name or address is repeated, or a known machine has other hosts
void add_machines(inventory& to, const std::vector<machine>& machines);

[[nodiscard]] std::string to_text(const inventory& cluster);
/// Checks it like the command's arguments. @throws usage_error
[[nodiscard]] inventory parse_inventory(std::string_view text);

/// With brackets if it is an IPv6 address.
[[nodiscard]] std::string host_in_address(const std::string& host);

} // namespace waybill::cli::cluster
