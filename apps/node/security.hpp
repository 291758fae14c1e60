// All that keeps a node closed, put together: certificates, users, logins and the access log; and
// the thread that looks after them.
#pragma once

#include "actors/node/node_supervisor.hpp"
#include "config/options.hpp"
#include "net/rpc/rpc_server.hpp"

#include <memory>

namespace waybill {

/// Its steps come in the order in which they stand here.
class security {
public:
  /// Reads certificates and secrets; nothing is written yet.
  /// @param log a line for people; any thread
  /// @errors `bad_argument`: what is missing or of no use, and what to do
  [[nodiscard]] static result<std::unique_ptr<security>>
  open(const node_settings& settings, std::function<void(const std::string&)> log);
  ~security();

  /// The store is open, and no actor runs yet. @errors of the store, and of its directory
  [[nodiscard]] result<void> read_users(const context_ptr& node);
  /// Fills in the login for ZooKeeper, and who may be at the other end of a link.
  void close(cluster_place& place) const;
  /// The node's actors run. `system` outlives `stop`.
  void serve(caf::actor_system& system);
  [[nodiscard]] rpc::server_access access() const;
  /// The certificates are looked at now, and not within ten seconds. Any thread.
  void reload();
  /// Before the node's actors end. What `access` points to stays, and answers nothing any more.
  void stop();

private:
  struct impl;
  explicit security(std::unique_ptr<impl> opened);
  std::unique_ptr<impl> impl_;
};

} // namespace waybill
