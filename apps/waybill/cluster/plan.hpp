// The plan of a cluster on this machine: its directory, its ports, its processes. Nothing here
// touches any of them.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

namespace waybill::cli::cluster {

constexpr std::uint16_t nodes_max = 9; ///< a node's ports end in the node's name
constexpr std::uint16_t ports_per_cluster = 30;
constexpr std::uint16_t gateway_ports_per_cluster = 10; ///< for AMQP, and as many for Kafka

/// ZooKeeper listens on `base_port`. Node N listens for clients on `base_port` + N, and for other
/// nodes on `base_port` + 10 + N. Its HTTP port is `base_port` + 20 + N. All ports are on loopback.
struct plan {
  std::filesystem::path directory; ///< absolute
  std::uint16_t nodes = 3;         ///< 1 to `nodes_max`, named "1", "2", …
  std::uint16_t base_port = 0;
  /// Node N listens for AMQP clients on this + N; 0: no node does. These ports lie apart, because
  /// the next cluster's begin right after `ports_per_cluster`.
  std::uint16_t amqp_base_port = 0;
  std::uint16_t kafka_base_port = 0; ///< likewise
};

/// The programs that the processes run.
struct programs {
  std::filesystem::path java, waybilld;
  std::vector<std::string> settings{}; ///< of every node, `KEY=VALUE`
  std::string zookeeper_classes{};     ///< Java's class path
};

struct process_plan {
  std::string name;                 ///< "zookeeper", or the node's id
  std::vector<std::string> words{}; ///< the program's path, and its arguments
  std::filesystem::path works_in{}; ///< empty: our working directory
  std::filesystem::path data{}, log{};
  std::uint16_t port = 0;       ///< for clients; the process has started once it listens here
  std::uint16_t nodes_port = 0; ///< where the other nodes connect; 0: none do
  std::uint16_t http_port = 0;  ///< where health and metrics are; 0: nowhere
  std::uint16_t amqp_port = 0;  ///< for AMQP clients; 0: none, or the caller's setting decides
  int clean_status = 0;         ///< the exit status after SIGTERM
  std::uint16_t kafka_port = 0; ///< as `amqp_port`
};

[[nodiscard]] process_plan plan_of_zookeeper(const plan& p, const programs& with);
[[nodiscard]] process_plan plan_of_node(const plan& p, const programs& with, std::uint16_t number);
/// Where a node's health and metrics are.
[[nodiscard]] std::uint16_t http_port_of(const plan& p, std::uint16_t node);
/// Where a node listens for AMQP clients; 0: nowhere, or where `with.settings` say.
[[nodiscard]] std::uint16_t amqp_port_of(const plan& p, const programs& with, std::uint16_t node);
/// "ZooKeeper", "node 2": the process of that name, for people.
[[nodiscard]] std::string title(const std::string& name);

[[nodiscard]] std::string loopback(std::uint16_t port);
/// Where clients find node 1, node 2, ….
[[nodiscard]] std::vector<std::string> servers_of(const plan& p);
/// The servers joined by commas, as `--server` takes them.
[[nodiscard]] std::string joined_servers(const plan& p);
[[nodiscard]] std::vector<std::uint16_t> ports_of(const plan& p);

/// The files that ZooKeeper reads: `zoo.cfg`, and `log4j.properties` beside it.
[[nodiscard]] std::string zookeeper_configuration(const plan& p);
[[nodiscard]] std::string zookeeper_logging();
/// The secret with which the nodes close their records to the machine's other users.
[[nodiscard]] std::filesystem::path secret_file_of(const plan& p);

} // namespace waybill::cli::cluster
