// A request to the management API, and the handler of each route. All throw `problem` or
// `client_error`.
#pragma once

#include "net/admin/definitions/apply.hpp"
#include "net/admin/definitions/rabbitmq.hpp"
#include "net/api/endpoint.hpp"

namespace waybill::api::management {

struct request {
  const node_parts& node;
  principal& by;
  std::string_view body;
  /// The variable parts of the path, decoded. A list's path may leave them out.
  std::optional<std::string> vhost{}, name{}, source{}, destination{}, properties{};
  bool to_exchange = false; ///< what `destination` is
  parameters query{};
  std::optional<std::string> unit{}; ///< of the time in `name`
  std::string given_reason{};        ///< the header `X-Reason`

  [[nodiscard]] admin_api& cluster() const { return by.administration(); }
  /// Empty: it is not given.
  [[nodiscard]] std::string parameter(std::string_view key) const;
  /// What the caller has a grant on, in the path's virtual host if it names one.
  /// @throws problem 404: there is no such host
  [[nodiscard]] model::amqp_definitions definitions() const;
};

[[nodiscard]] problem no_such(const std::string& kind, const std::string& name);

/// @throws problem 404
template <class Definition>
[[nodiscard]] const Definition& named_in(const std::vector<Definition>& all, const char* kind,
                                         const std::string& name) {
  const auto found = std::ranges::find(all, name, &Definition::name);
  if (found == all.end())
    throw no_such(kind, name);
  return *found;
}

/// Those between the path's `source` and `destination`, with its `properties`; each if it is given.
[[nodiscard]] std::vector<model::binding_definition> bindings_at(const request& asked);

// lists.cpp
[[nodiscard]] reply get_vhosts(const request& asked);
[[nodiscard]] reply get_policies(const request& asked);
[[nodiscard]] reply get_exchanges(const request& asked);
[[nodiscard]] reply get_queues(const request& asked);
[[nodiscard]] reply get_bindings(const request& asked);
[[nodiscard]] reply get_definitions(const request& asked);

// overview.cpp
[[nodiscard]] reply get_overview(const request& asked);
[[nodiscard]] reply get_feature_flags(const request& asked);
[[nodiscard]] reply get_aliveness(const request& asked);
[[nodiscard]] reply get_whoami(const request& asked);

// nodes.cpp
[[nodiscard]] reply get_nodes(const request& asked);
[[nodiscard]] json listeners_of(const node_parts& node);
[[nodiscard]] reply check_alarms(const request& asked);
[[nodiscard]] reply check_local_alarms(const request& asked);
[[nodiscard]] reply check_quorum(const request& asked);
[[nodiscard]] reply check_port(const request& asked);
[[nodiscard]] reply check_protocol(const request& asked);
[[nodiscard]] reply check_certificates(const request& asked);

// connections.cpp
[[nodiscard]] reply get_connections(const request& asked);
[[nodiscard]] reply get_channels(const request& asked);
[[nodiscard]] reply get_connection_channels(const request& asked);
[[nodiscard]] reply delete_connection(const request& asked);
/// `connections` and `channels`, of all nodes. Empty: the caller is no monitor, or a node is late.
[[nodiscard]] json connection_totals(const request& asked);

// changes.cpp
[[nodiscard]] reply put_vhost(const request& asked);
[[nodiscard]] reply put_policy(const request& asked);
[[nodiscard]] reply put_exchange(const request& asked);
[[nodiscard]] reply put_queue(const request& asked);
[[nodiscard]] reply post_binding(const request& asked);
[[nodiscard]] reply post_definitions(const request& asked);
[[nodiscard]] reply delete_vhost(const request& asked);
[[nodiscard]] reply delete_policy(const request& asked);
[[nodiscard]] reply delete_exchange(const request& asked);
[[nodiscard]] reply delete_queue(const request& asked);
[[nodiscard]] reply delete_binding(const request& asked);
[[nodiscard]] reply purge_queue(const request& asked);

} // namespace waybill::api::management
