// Serves the contract of net/waybill.capnp: one thread with a KJ loop, a bridge to the session
// actors. Source: docs/internals/architecture.md, docs/cpp.md.
#pragma once

#include "actors/figures/connection_registry.hpp"
#include "actors/figures/edge_counters.hpp"
#include "actors/messages.hpp"
#include "config/limits.hpp"
#include "storage/model/memory_pool.hpp"
#include "tls/client_origin.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <string>

namespace waybill {
class access_log;
class login_desk;
class user_store;
namespace tls {
class key_ring;
}
} // namespace waybill

namespace waybill::rpc {

class gate;
class gateway;
class outbox;

/// Where the clients of a gateway connect.
struct gateway_door {
  std::string key;    ///< of the setting
  std::string listen; ///< HOST:PORT; port 0: any free one
  bool is_tls_only = false;
};

/// The rules and means of admission. All objects pointed to outlive the server.
struct server_access {
  const tls::key_ring* keys = nullptr;
  std::string key_folder;   ///< where certificates are looked for, for the log
  bool takes_plain = false; ///< plain text is allowed from other machines too
  user_store* users = nullptr;
  login_desk* logins = nullptr;
  access_log* log = nullptr;
  /// False: the coordinator's records are open to the world.
  std::function<bool()> may_make_users;
  tls::origin_policy origins{};
};

struct server_options {
  std::string listen;       ///< HOST:PORT; port 0: any free one
  std::string node;         ///< its name, told to clients
  bool development = false; ///< told to clients at login
  net_limits limits;
  std::uint64_t remembered_batches = 0; ///< `producers.remembered-batches`, told to clients
  /// The supervisor that takes new sessions now; empty while there is none. Called on the server's
  /// thread.
  std::function<session_supervisor_actor()> sessions;
  std::function<void(const std::string&)> log; ///< a line for people; any thread
  /// Called on the server's thread with the number of open connections whenever it changes.
  std::function<void(std::uint64_t)> connections{};
  std::string socket{}; ///< the path of an additional Unix socket; empty: none
  waybill::user_limits user_limits{};
  server_access access{};
  /// Called once, on the server's thread, before anything listens; empty: there is no gateway.
  std::function<std::unique_ptr<gateway>(gate&, std::shared_ptr<outbox>)> make_gateway{};
  std::vector<gateway_door> gateway_doors{};
  std::shared_ptr<node_memory> memory = std::make_shared<node_memory>();
  std::shared_ptr<edge_counters> edges = std::make_shared<edge_counters>(); ///< the node's
  std::shared_ptr<connection_registry> clients = std::make_shared<connection_registry>();
};

/// One loop serves all connections. Bounds: `net.*`; beyond `connection_bytes_max` of unanswered
/// calls a connection is not read from until answers have gone out.
class rpc_server {
public:
  /// Listens when it returns. @errors `bad_argument`: the address cannot be listened on; says why
  [[nodiscard]] static result<std::unique_ptr<rpc_server>> start(server_options options);
  /// Whether this address can be listened on at this moment. @errors as of `start`
  [[nodiscard]] static result<void> probe(const std::string& listen);
  /// Ends all connections and the thread.
  ~rpc_server();
  /// The port that it listens on.
  [[nodiscard]] std::uint16_t port() const noexcept;
  /// Likewise, for each of `gateway_doors`.
  [[nodiscard]] const std::vector<std::uint16_t>& gateway_ports() const noexcept;
  /// True if the loop runs a task, posted now, within `patience`.
  [[nodiscard]] bool answers(std::chrono::milliseconds patience) const;
  /// No new connections; the open ones go on, but for those of a gateway.
  void stop_accepting();

private:
  struct impl;
  explicit rpc_server(std::unique_ptr<impl> started);
  std::unique_ptr<impl> impl_;
};

} // namespace waybill::rpc
