// What a cluster on this machine consists of: its directory, its ports, its processes. Nothing here
// touches any of them.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

namespace waybill::cli::cluster {

constexpr std::uint16_t nodes_max = 9; ///< a cluster's ports end in what their node is called
constexpr std::uint16_t ports_per_cluster = 30;

/// ZooKeeper listens on `base_port`; node N on `base_port` + N for clients, on `base_port` + 10 + N
/// for the other nodes, and on `base_port` + 20 + N for HTTP. All of them on loopback.
struct plan {
  std::filesystem::path directory; ///< absolute
  std::uint16_t nodes = 3;         ///< 1 to `nodes_max`, named "1", "2", …
  std::uint16_t base_port = 0;
};

/// What the processes are made of.
struct programs {
  std::filesystem::path java, waybilld;
  std::vector<std::string> settings{}; ///< of every node, `KEY=VALUE`
};

struct process_plan {
  std::string name;                 ///< "zookeeper", or the node's id
  std::vector<std::string> words{}; ///< the program's path, and its arguments
  std::filesystem::path works_in{}; ///< empty: where we work
  std::filesystem::path data{}, log{};
  std::uint16_t port = 0;       ///< where clients connect; it has started when it listens there
  std::uint16_t nodes_port = 0; ///< where the other nodes connect; 0: none do
  std::uint16_t http_port = 0;  ///< where health and metrics are; 0: nowhere
  int clean_status = 0;         ///< its exit status after SIGTERM
};

[[nodiscard]] process_plan plan_of_zookeeper(const plan& p, const programs& with);
[[nodiscard]] process_plan plan_of_node(const plan& p, const programs& with, std::uint16_t number);
/// Where a node's health and metrics are.
[[nodiscard]] std::uint16_t http_port_of(const plan& p, std::uint16_t node);
/// "ZooKeeper", "node 2": the process of that name, for people.
[[nodiscard]] std::string title(const std::string& name);

[[nodiscard]] std::string loopback(std::uint16_t port);
/// Where clients find node 1, node 2, ….
[[nodiscard]] std::vector<std::string> servers_of(const plan& p);
/// With commas between, as `--server` takes them.
[[nodiscard]] std::string joined_servers(const plan& p);
[[nodiscard]] std::vector<std::uint16_t> ports_of(const plan& p);

/// The files that ZooKeeper reads: `zoo.cfg`, and `log4j.properties` beside it.
[[nodiscard]] std::string zookeeper_configuration(const plan& p);
[[nodiscard]] std::string zookeeper_logging();
/// With which its nodes close their records to the machine's other users.
[[nodiscard]] std::filesystem::path secret_file_of(const plan& p);

} // namespace waybill::cli::cluster
