// What a client knows about the other nodes of its cluster, and whether a server at a learned
// address belongs to that cluster. No I/O. Loop thread only.
#pragma once

#include "net/client/client_options.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace waybill::client_parts {

/// A session at one of the servers that the client was given.
struct given_session {
  std::string node, user;
  std::uint16_t port = 0; ///< as dialled; 0: a Unix socket
  bool is_tls = false;
  bool sends_secret = false;
};

/// Whether an address that a node has told may be dialled: one host with its port. A node must not
/// send a client to a socket of the client's own machine.
[[nodiscard]] bool is_dialable(std::string_view address);

class node_directory {
public:
  static constexpr std::size_t nodes_max = 64;

  explicit node_directory(known_cluster earlier);

  /// Learned addresses must be as safe as this session. So they need TLS if it has TLS, or if its
  /// secret goes through a Unix socket.
  void connected(given_session session);
  /// Takes a node's list. Nodes without an address in it keep the address that they had.
  void learn(const std::vector<known_node>& nodes);
  /// A topic's id is random, so it identifies the cluster even after all nodes have restarted.
  void saw_topic(std::string name, std::uint64_t id) { topic_ = {std::move(name), id}; }

  [[nodiscard]] const known_cluster& cluster() const noexcept { return cluster_; }
  /// The name and id of the topic that was opened last; id 0: none.
  [[nodiscard]] const std::pair<std::string, std::uint64_t>& topic() const { return topic_; }
  /// Whether this list names a process that is known. Names and addresses repeat between clusters.
  [[nodiscard]] bool shares_a_process(const std::vector<known_node>& nodes) const;

private:
  known_cluster cluster_;
  given_session given_;
  std::pair<std::string, std::uint64_t> topic_{};
};

} // namespace waybill::client_parts
