// The steps of `waybill cluster finalize`.
#include "net/admin/upgrading.hpp"

#include "net/admin/text.hpp"
#include "net/admin/topics.hpp"
#include "net/client/ask.hpp"

#include <algorithm>

namespace waybill::admin {

WAYBILL_TABLE(conversion_change, "PolicyChange", "",
              {
                  WAYBILL_JSON(kind, "kind").one_of("queue exchange"),
                  WAYBILL_JSON(vhost, "vhost"),
                  WAYBILL_JSON(name, "name").as_bytes(model::if_binary::base64_beside),
                  WAYBILL_JSON(policy_before, "policy_before", "Empty: none"),
                  WAYBILL_JSON(policy_after, "policy_after", "Empty: none"),
                  WAYBILL_JSON(can_delete_more, "can_delete_more"),
              });
WAYBILL_TABLE(unconverted_policy, "UnconvertedPolicy", "",
              {
                  WAYBILL_JSON(vhost, "vhost"),
                  WAYBILL_JSON(policy, "policy"),
                  WAYBILL_JSON(reason, "reason"),
              });

namespace {

struct converted_topic {
  std::string topic;
  std::vector<std::string> changes;
};
WAYBILL_TABLE(converted_topic, "", "",
              {WAYBILL_JSON(topic, "topic"), WAYBILL_JSON(changes, "changes", "For people")});

struct finalized_cluster {
  std::uint32_t cluster_version = 0, was = 0;
  bool dry_run = false;
  const audit_verdict* audit = nullptr;
  std::uint64_t converted_policies = 0;
  std::vector<conversion_change> policy_changes{};
  std::vector<unconverted_policy> unconverted_policies{};
  std::vector<converted_topic> topic_changes{};
};
WAYBILL_TABLE(
    finalized_cluster, "ClusterFinalized", "",
    {
        WAYBILL_JSON(cluster_version, "cluster_version"),
        WAYBILL_JSON(was, "was", "The previous cluster version"),
        WAYBILL_JSON(dry_run, "dry_run"),
        WAYBILL_JSON(audit, "audit", "null if the cluster was already finalized").or_null(),
        WAYBILL_JSON(converted_policies, "converted_policies",
                     "AMQP policies of 0.2.0 that get RabbitMQ's rules"),
        WAYBILL_JSON(policy_changes, "policy_changes",
                     "The queues and exchanges that this changes"),
        WAYBILL_JSON(unconverted_policies, "unconverted_policies",
                     "They keep the rules of 0.2.0 until they are set again"),
        WAYBILL_JSON(topic_changes, "topic_changes",
                     "The topics whose stored settings disagreed, or had no effect"),
    });

/// Ends at the first replica that cannot be read: each one of a node that has gone down would take
/// the client's whole timeout. @throws client_error unless every replica passes
audit_verdict audit_every_replica(admin_api& cluster, const audit_hooks& hooks) {
  std::optional<audit_place> unread;
  const audit_hooks until_unread{[&] { return unread || hooks.is_stopped(); }, hooks.is_at,
                                 [&](const audited& one) {
                                   if (!one.books)
                                     unread = one.place;
                                   hooks.tell(one);
                                 }};
  auto verdict =
      run_audit(cluster, plan_audit(cluster, {"", audit_depth::every_replica}), until_unread);
  if (verdict.is_proved())
    return verdict;
  std::string problem = "not every replica passed the audit";
  if (unread) {
    cluster.check_finalize(); // by now it may know that the node is down
    problem = partition_text(unread->topic, unread->partition) +
              (unread->node.empty() ? "" : " on node " + unread->node) + " could not be audited";
  }
  throw client_error{
      {ec::not_allowed, problem + ", so nothing was changed: `waybill audit --deep` shows why"}};
}

/// Nodes read the settings in this way as soon as the cluster has version 12.
std::vector<converted_topic> read_topic_changes(admin_api& cluster) {
  std::vector<converted_topic> all;
  for (const auto& each : cluster.list_topics())
    if (auto notes = convert_settings(settings_of_topic(each)).notes; !notes.empty())
      all.push_back({each.name, std::move(notes)});
  return all;
}

policy_conversion read_policy_conversion(admin_api& cluster) {
  return plan_policy_conversion(ask(cluster, model::list_amqp_definitions_request{}));
}

/// Those that can delete more, unless they do so by the same change in `accepted`.
std::vector<conversion_change> risks_of(const policy_conversion& plan,
                                        const policy_conversion& accepted) {
  const auto key_of = [](const conversion_change& of) {
    return std::tie(of.kind, of.vhost, of.name, of.policy_after, of.can_delete_more);
  };
  std::vector<conversion_change> risks;
  for (const auto& each : plan.changes)
    if (each.can_delete_more && std::ranges::count(accepted.changes, key_of(each), key_of) == 0)
      risks.push_back(each);
  return risks;
}

[[noreturn]] void refuse_risks(const std::vector<conversion_change>& risks, const char* state) {
  const auto& first = risks.front();
  throw client_error{
      {ec::not_allowed, "under RabbitMQ's rules for policies, the " + first.kind + " '" +
                            printable(first.name, 255) + "' in vhost '" +
                            printable(first.vhost, 255) + "'" +
                            (risks.size() > 1 ? " and " + counted(risks.size() - 1, "other") : "") +
                            " can delete more messages, so " + state +
                            ": a dry run lists them; change their policies, or allow deletions "
                            "(--yes; over HTTP: allow_deletions)"}};
}

} // namespace

std::uint32_t cluster_version_of(const std::vector<node_info>& nodes) {
  std::uint32_t version = 0;
  for (const auto& each : nodes)
    version = std::max(version, each.cluster_version);
  return version;
}

std::optional<failure> why_too_old(const std::vector<node_info>& nodes) {
  const auto version = cluster_version_of(nodes);
  if (version == 0 || version >= cluster_version_0_3)
    return std::nullopt;
  return cluster_too_old("the cluster has", version);
}

versions_by_node running_versions(const std::vector<node_info>& nodes) {
  versions_by_node running;
  for (const auto& each : nodes)
    if (each.cluster_version != 0)
      running[each.name] = {each.cluster_version, each.cluster_version_max, each.format};
  return running;
}

json finalize_cluster(admin_api& cluster, const finalize_options& options,
                      const audit_hooks& hooks) {
  const auto nodes = cluster.list_nodes();
  const auto was = cluster_version_of(nodes);
  if (auto why = why_too_old(nodes))
    throw client_error{*std::move(why)};
  cluster.check_finalize(); // before an audit that may take long
  const auto running = running_versions(nodes);
  const auto target = upgrade_target(running);
  finalized_cluster outcome{was, was, options.dry_run};
  // A node of an older release has checked only for its own version.
  if (auto obstacle = was < target ? finalize_obstacle(running, {}) : std::nullopt)
    throw client_error{*std::move(obstacle)};
  auto plan = read_policy_conversion(cluster);
  const bool asks = !options.dry_run && !options.allow_deletions;
  if (const auto risks = risks_of(plan, {});
      asks && !risks.empty() && !(options.confirm && options.confirm(risks)))
    refuse_risks(risks, "nothing was changed");
  std::optional<audit_verdict> verdict;
  if (was < target) {
    outcome.audit = &verdict.emplace(audit_every_replica(cluster, hooks));
    outcome.topic_changes = read_topic_changes(cluster);
  }
  if (was < target && !options.dry_run) {
    cluster.finalize();
    outcome.cluster_version = target;
  }
  if (!options.dry_run) { // queues and policies may have come meanwhile
    const auto accepted = std::exchange(plan, read_policy_conversion(cluster));
    if (const auto risks = risks_of(plan, accepted); asks && !risks.empty())
      refuse_risks(risks, "the cluster is finalized, but no policy was converted");
    for (const auto& each : plan.steps)
      ask(cluster, model::declare_amqp_with_request{{.policies = {each}}});
  }
  outcome.converted_policies = plan.steps.size();
  outcome.policy_changes = std::move(plan.changes);
  outcome.unconverted_policies = std::move(plan.unconverted);
  return json_of(outcome);
}

void add_upgrade_schemas(schema_set& to) {
  to.add<conversion_change, unconverted_policy, finalized_cluster>();
}

} // namespace waybill::admin
