// Lists, declares and deletes AMQP's virtual hosts, policies, exchanges, queues and bindings. Every
// function blocks, and throws `client_error`. Lists have what the user has a grant on, by virtual
// host and name. Declaring what exists in the same form succeeds; deleting what does not exist, or
// naming an unknown virtual host, is `not_found`.
#pragma once

#include "net/admin/amqp_requests.hpp"
#include "net/admin/operation.hpp"

namespace waybill::admin {

struct amqp_vhost_view {
  std::string vhost;
  std::uint64_t queues = 0;
  std::string topic_prefix{};
  /// See amqp_grants.hpp.
  std::string missing_to_declare{}, missing_to_bind{}, missing_for_policies{};
};
WAYBILL_HAS_TABLE(amqp_vhost_view);
struct amqp_policy_view {
  std::string policy, vhost, pattern, apply_to;
  std::int32_t priority = 0;
  raw_json definition{};
  std::uint64_t matches = 0; ///< the queues and exchanges that it applies to
};
WAYBILL_HAS_TABLE(amqp_policy_view);
/// A binding to `waybill.topics` is shown as one to its topic.
struct amqp_binding_view {
  std::string source, destination, destination_type, routing_key;
  raw_json arguments{};
  std::string vhost{};
  bool exclusive = false;          ///< of its queue
  std::string missing_to_delete{}; ///< see amqp_grants.hpp
};
WAYBILL_HAS_TABLE(amqp_binding_view);
struct amqp_declared {
  std::string name, vhost;
  bool created = false; ///< else it was there
};
WAYBILL_HAS_TABLE(amqp_declared);
struct amqp_deleted {
  std::string name, vhost;
  bool deleted = true;
};
WAYBILL_HAS_TABLE(amqp_deleted);

/// @param vhost empty: all
[[nodiscard]] model::amqp_definitions granted_in(admin_api& cluster, const std::string& vhost);
[[nodiscard]] client_error amqp_not_found(const std::string& what, std::string_view list_command);
/// Null if JSON cannot hold it: one client's odd arguments must not break a list for all.
[[nodiscard]] raw_json table_view(std::string_view table);
[[nodiscard]] amqp_policy_view policy_view(const model::amqp_policy_definition& policy,
                                           const model::amqp_definitions& all);
[[nodiscard]] amqp_binding_view binding_view(const model::binding_definition& binding);
[[nodiscard]] amqp_queue_info queue_view(const model::queue_definition& queue,
                                         std::uint32_t bindings);

[[nodiscard]] std::vector<amqp_vhost_view> list_vhosts(admin_api& cluster);
[[nodiscard]] std::vector<amqp_policy_view> list_policies(admin_api& cluster,
                                                          const amqp_selection& only);
/// Without a virtual host, these two need `monitor *`, and work without the coordinator.
[[nodiscard]] std::vector<amqp_exchange_info> list_exchanges(admin_api& cluster,
                                                             const amqp_selection& only);
[[nodiscard]] std::vector<amqp_queue_info> list_queues(admin_api& cluster,
                                                       const amqp_selection& only);
[[nodiscard]] std::vector<amqp_binding_view> list_bindings(admin_api& cluster,
                                                           const amqp_selection& only);

/// What the caller should confirm before a policy is set or deleted, such as `can drop messages of
/// the queue 'jobs'`. None: no existing queue is at risk.
[[nodiscard]] std::optional<std::string> policy_warning(admin_api& cluster,
                                                        const amqp_policy_request& request);
[[nodiscard]] std::optional<std::string> policy_warning(admin_api& cluster,
                                                        const amqp_removal& request);

// For a caller who means to create something: these throw `bad_argument` if it exists. They read
// the coordinator's current definitions, but reserve nothing. Only a policy could then be
// replaced, which its `if_new` prevents.
void expect_new_vhost(admin_api& cluster, const std::string& name);
void expect_new(admin_api& cluster, const amqp_policy_request& request);
void expect_new(admin_api& cluster, const amqp_exchange_request& request);
void expect_new(admin_api& cluster, const amqp_queue_request& request);
void expect_new(admin_api& cluster, const amqp_binding_request& request);

amqp_vhost_view create_vhost(admin_api& cluster, const std::string& name);
amqp_policy_view set_policy(admin_api& cluster, const amqp_policy_request& request);
amqp_declared declare_exchange(admin_api& cluster, const amqp_exchange_request& request);
amqp_declared declare_queue(admin_api& cluster, const amqp_queue_request& request);
amqp_binding_view add_binding(admin_api& cluster, const amqp_binding_request& request);

/// The name is the virtual host's.
amqp_deleted delete_vhost(admin_api& cluster, const amqp_removal& request);
amqp_deleted delete_policy(admin_api& cluster, const amqp_removal& request);
amqp_deleted delete_exchange(admin_api& cluster, const amqp_removal& request);
/// The step of `delete_queue` (deletion.hpp) that deletes.
void remove_queue(admin_api& cluster, const amqp_removal& request);
amqp_binding_view delete_binding(admin_api& cluster, const amqp_binding_request& request);

} // namespace waybill::admin
