// How a client connects and logs in. Included by client.hpp, which has the client.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace waybill {

using std::chrono::milliseconds;

enum class tls_use : std::uint8_t {
  /// TLS if a CA or a certificate is named, if a secret goes to another machine, or if the node
  /// insists.
  automatic,
  always,
  never ///< for closed networks; no secret is sent to another machine then
};

/// A node that a client has heard of from another node.
struct known_node {
  std::string name;
  std::string address;      ///< HOST:PORT, as the nodes see it
  std::int64_t started = 0; ///< of its process: tells it from a namesake in another cluster
};

/// What a client has learned about its cluster.
struct known_cluster {
  std::vector<known_node> nodes{};
  std::string user{};     ///< whom the cluster takes the client for
  bool needs_tls = false; ///< these addresses are used only with TLS
};

struct client_options {
  std::string user{};                  ///< not needed with a token or a certificate
  std::string secret{};                ///< a password or a token
  std::string name = "waybill-client"; ///< for the node's logs
  milliseconds connect_timeout{5'000};
  milliseconds call_timeout{30'000}; ///< of administrative calls, looking for a server included
  /// A file for this client's own books: sums of the messages that it has receipts for or has
  /// acknowledged. `waybill audit --with FILE` compares the file with the broker's books. An
  /// existing file is continued. FILE.lock keeps a second client out. Repeats of batches that a
  /// producer of this name sent before are not counted, because the file may have them already.
  /// Empty: no file.
  std::string ledger{};
  /// Lines for people: connections lost and found, messages given up. Default: stderr.
  std::function<void(const std::string&)> log{};

  // Files are read again for each connection, so that new ones need no restart.
  /// A file with the secret on one line; must not be readable by everybody. If no secret is given
  /// in any way, `WAYBILL_SECRET_FILE` and `WAYBILL_USER` apply.
  std::string secret_file{};
  /// The CAs that may have signed the nodes' certificates (PEM). If empty, the first that exists
  /// of: the fingerprint in a URL, `WAYBILL_CA`, /etc/waybill/tls/ca.crt, the system's list.
  std::string ca_file{};
  std::string certificate_file{}, key_file{}; ///< of a user that logs in by its certificate (PEM)
  tls_use tls = tls_use::automatic;
  /// For a client inside a node: it speaks to no other node, and calls end with `stopping` as soon
  /// as its server takes no connection.
  bool is_in_node = false;
  /// The client learns the cluster's other nodes, and turns to them while no given server answers.
  /// Turn it off for questions about one node, such as `alarms` and `stats`.
  bool learns_nodes = true;
  /// What an earlier client of the same servers and user has learned: see `client::cluster`.
  known_cluster cluster{};
};

} // namespace waybill
