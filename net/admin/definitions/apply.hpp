// Exports a cluster's definitions, and applies them. Every call goes through the caller's grants
// and the access log. Nothing is ever deleted.
#pragma once

#include "net/admin/definitions/plan.hpp"

namespace waybill::admin {

/// @throws client_error, also `partition_offline`: a topic's groups cannot be known now
[[nodiscard]] json export_definitions(admin_api& cluster);

/// Changes nothing. @throws client_error
[[nodiscard]] definitions_plan make_plan(admin_api& cluster, const definitions& wanted,
                                         plan_scope scope);
/// @throws client_error `bad_argument`: the plan has conflicts
void check_conflicts(const definitions_plan& plan);
/// @param remedy how the caller confirms, as a sentence
/// @throws client_error `bad_argument`: a change can drop messages
void check_harmless(const definitions_plan& plan, const std::string& remedy);
/// @throws client_error, which names the change
void apply_change(admin_api& cluster, const planned_change& change);
/// Stops at the first failure. @param applied hears of each change when it is made
/// @throws client_error, which says how far it has come
void apply_plan(admin_api& cluster, const definitions_plan& plan,
                const std::function<void(const planned_change&)>& applied = {});

// AMQP's definitions, without a plan. @throws client_error
/// What the caller has a grant on.
[[nodiscard]] model::amqp_definitions granted_amqp(admin_api& cluster);
/// Leaves the list of virtual hosts as it is.
void keep_only_vhost(model::amqp_definitions& all, const std::string& vhost);
void declare_amqp(admin_api& cluster, model::amqp_definitions wanted);
void delete_amqp(admin_api& cluster, model::delete_amqp_request request);

enum class plan_state : std::uint8_t { shown, applied };
[[nodiscard]] json plan_json(const definitions_plan& plan, plan_state state);
/// `create topic orders (3 partitions, group billing)`, safe for a terminal.
[[nodiscard]] std::string change_text(const planned_change& change);

/// @returns false: the topic exists already, and is unchanged
[[nodiscard]] bool create_topic_if_missing(admin_api& cluster, const std::string& name,
                                           const topic_request& request);

/// Also succeeds if the user exists with the same settings, unless `settings` has a secret.
[[nodiscard]] updated_user add_user_if_missing(admin_api& cluster, const std::string& name,
                                               const user_update& settings);

} // namespace waybill::admin
