// The parts that keep a node closed: certificates, users, logins and the access log. One thread
// looks after them.
#pragma once

#include "actors/node/node_supervisor.hpp"
#include "config/options.hpp"
#include "net/frontend/node_services.hpp"

#include <memory>

namespace waybill {

/// From `net.proxy-from` and `net.local-logins`, for every listener that clients reach.
[[nodiscard]] tls::origin_policy origin_policy_of(const node_settings& settings);

/// The functions are called in the order in which they stand here.
class security {
public:
  /// Reads certificates and secrets; nothing is written yet.
  /// @param log a line for people; any thread
  /// @errors `bad_argument`: says what is missing or unusable, and what to do
  [[nodiscard]] static result<std::unique_ptr<security>>
  open(const node_settings& settings, std::function<void(const std::string&)> log);
  ~security();

  [[nodiscard]] std::shared_ptr<const tls::key_ring> keys() const;
  /// The store is open, and no actor runs yet. @errors of the store, and of its directory
  [[nodiscard]] result<void> read_users(const context_ptr& node);
  /// Fills in the login for ZooKeeper, and the check of which peers a link accepts.
  void close(cluster_place& place) const;
  /// The node's actors run. `system` outlives `stop`.
  void serve(caf::actor_system& system);
  [[nodiscard]] frontend::access_options access() const;
  /// Checks the certificates now instead of within ten seconds. Any thread.
  void reload();
  /// Call before the node's actors end. The objects that `access` points to stay, but answer no
  /// more.
  void stop();

private:
  struct impl;
  explicit security(std::unique_ptr<impl> opened);
  std::unique_ptr<impl> impl_;
};

} // namespace waybill
