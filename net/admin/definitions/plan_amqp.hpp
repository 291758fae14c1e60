// The part of a plan that is about AMQP's definitions. Pure.
#pragma once

#include "net/admin/definitions/plan.hpp"
#include "net/admin/definitions/policy_preview.hpp"

namespace waybill::admin {

/// A new topic of that name would stand in the way of the one that has the messages.
[[nodiscard]] std::optional<std::string> why_not_free(const std::string& topic,
                                                      const cluster_state& state, plan_scope scope);

/// The topic that a queue has, or will have once the definitions are applied.
[[nodiscard]] std::string planned_topic(const model::queue_definition& queue,
                                        const definitions& wanted, const cluster_state& state);

/// Each call adds the change that it needs, and later calls count on it. A verdict is a conflict.
class amqp_planner {
public:
  /// All arguments outlive this.
  amqp_planner(const definitions& wanted, const cluster_state& state, plan_scope scope,
               std::vector<planned_change>& changes);

  void plan_vhost(const model::vhost_definition& wanted);
  [[nodiscard]] amqp::verdict plan_policy(const model::amqp_policy_definition& wanted);
  /// Adds the changes of the planned policies, in an order in which no step can drop messages that
  /// neither the cluster's policies nor the planned ones drop. They come first, so that new queues
  /// get them at once; but those of a virtual host wait for its bindings if they reroute messages.
  [[nodiscard]] amqp::verdict order_policies();
  [[nodiscard]] amqp::verdict order_rerouting_policies();
  [[nodiscard]] amqp::verdict plan_exchange(const model::exchange_definition& wanted);
  [[nodiscard]] amqp::verdict plan_queue(const model::queue_definition& wanted);
  [[nodiscard]] amqp::verdict plan_binding(const model::binding_definition& wanted);
  /// Adds the planned bindings, downstream first. A binding takes messages away from its source's
  /// alternate exchange, so its destination must have its own routes by then.
  [[nodiscard]] amqp::verdict order_bindings();

private:
  struct policy_step {
    amqp::policy_record policy;
    planned_change change;
  };

  [[nodiscard]] amqp::verdict order_policies_of(const std::string& vhost);
  [[nodiscard]] policy_preview& preview_of(const std::string& vhost);
  [[nodiscard]] amqp::verdict check_vhost(const std::string& name) const;
  [[nodiscard]] std::string default_queue_type(const std::string& vhost) const;
  [[nodiscard]] const topic_info* find_topic(const std::string& name) const;

  const definitions& wanted_;
  const cluster_state& state_;
  const plan_scope scope_;
  const bool compares_ = scope_ == plan_scope::everything;
  std::vector<planned_change>& changes_;
  // Those of the cluster, and those that are planned so far; by virtual host and name.
  std::map<std::pair<std::string, std::string>, amqp::exchange_record> exchanges_;
  std::map<std::pair<std::string, std::string>, amqp::queue_record> queues_;
  std::set<std::string> vhosts_{std::string{amqp::default_vhost}}, bindings_;
  std::vector<model::binding_definition> new_bindings_;
  // By virtual host.
  std::map<std::string, std::string> default_queue_types_;
  std::map<std::string, std::vector<policy_step>> policy_steps_;
  std::map<std::string, policy_preview> previews_; ///< with the policies that are ordered so far
  std::map<std::string, policy_preview> finished_; ///< with all policies, until those are ordered
};

} // namespace waybill::admin
