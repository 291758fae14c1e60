// Runs `waybill cluster finalize`, with the progress of its audit.
#include "apps/waybill/cluster/finalize.hpp"

#include "apps/waybill/amqp/commands.hpp"
#include "apps/waybill/common/signals.hpp"
#include "apps/waybill/common/text.hpp"
#include "config/wrap.hpp"
#include "net/admin/requests.hpp"
#include "net/admin/upgrading.hpp"

#include <atomic>

namespace waybill::cli::cluster {

namespace {

constexpr const char* finalize_explanation =
    R"(The last step of a rolling upgrade; see docs/upgrading.md. Until then, each node can be downgraded
to the previous release, and features that need the new version are refused.

The command checks that every node runs this release, audits every replica, converts each data
directory to the new format, and raises the cluster's version. Clients keep working meanwhile. This
cannot be undone. If it is interrupted, run it again.

Topics then have history, so disks fill further. The command and its dry run list the topics whose
stored settings disagree, or had no effect and are dropped.

It also gives the AMQP policies that 0.2.0 has stored RabbitMQ's rules. The dry run lists the queues
that change by that, and the command asks first if any of them can delete more messages.
Example: waybill cluster finalize --dry-run && waybill cluster finalize)";

std::string version_text(const json& outcome) {
  const auto version = std::to_string(outcome["cluster_version"].get<std::uint32_t>());
  if (outcome["audit"].is_null())
    return "The cluster is already finalized (cluster version " + version + ").\n";
  if (outcome["dry_run"].get<bool>())
    return "Every node is ready, and every replica passes the audit.\n"
           "The cluster is not finalized yet (cluster version " +
           version + ").\n";
  return "The cluster is finalized (cluster version " + version +
         ").\nNo node can go back to the previous release.\n";
}

std::string change_text(const admin::conversion_change& change) {
  const auto policy = [](const std::string& name) {
    return name.empty() ? "no policy" : "policy " + amqp_name_text(name, "/");
  };
  return change.kind + " " + amqp_name_text(change.name, change.vhost) + ": " +
         (change.policy_before == change.policy_after
              ? policy(change.policy_after) + " overrides an argument"
              : policy(change.policy_after) + " instead of " + policy(change.policy_before)) +
         (change.can_delete_more ? "; it can delete more messages" : "");
}

std::string policies_text(const json& outcome) {
  std::string text;
  if (const auto converted = outcome["converted_policies"].get<std::uint64_t>(); converted > 0)
    text = "AMQP policies that " +
           std::string{outcome["dry_run"].get<bool>() ? "will get" : "have got"} +
           " RabbitMQ's rules: " + std::to_string(converted) + ".\n";
  for (const auto& each : outcome["policy_changes"])
    text += "  " +
            change_text({each.value("kind", ""), each.value("vhost", ""), each.value("name", ""),
                         each.value("policy_before", ""), each.value("policy_after", ""),
                         each.value("can_delete_more", false)}) +
            "\n";
  for (const auto& each : outcome["unconverted_policies"])
    text += "The policy " + amqp_name_text(each.value("policy", ""), each.value("vhost", "")) +
            " keeps the rules of 0.2.0 until you set it again: " + each.value("reason", "") + ".\n";
  return text;
}

std::string topic_changes_text(const json& outcome) {
  std::string text;
  for (const auto& topic : outcome["topic_changes"])
    for (const auto& each : topic["changes"])
      text += paragraph("Topic " + topic.value("topic", "") + ": " +
                        printable(each.get<std::string>(), 400) + ".");
  return text;
}

status finalize(context& c, admin::finalize_options options) {
  client cluster = c.connect();
  options.confirm = [&c](const std::vector<admin::conversion_change>& risks) {
    for (const auto& each : risks)
      c.err.note(change_text(each));
    return confirmed_by_user("Under RabbitMQ's rules for policies, these can delete more messages. "
                             "Continue?");
  };
  std::atomic<std::uint64_t> replicas{0};
  json outcome;
  {
    std::optional<progress> shown; // not before the question
    const auto count_replica = [&](const auto&) {
      if (replicas++ == 0)
        shown.emplace(c.err, [&replicas] { return counted(replicas, "replica") + " audited"; });
    };
    outcome = admin::finalize_cluster(
        cluster, options, {stop_signal::requested, [](const auto&, const auto&) {}, count_replica});
  }
  answer(c, outcome, version_text(outcome) + topic_changes_text(outcome) + policies_text(outcome));
  return status::done;
}

} // namespace

void add_finalize_command(command_spec& group, context& c) {
  auto options = std::make_shared<admin::finalize_options>();
  auto* command = group.add_subcommand(
      "finalize", "Complete a rolling upgrade and enable the new features; irreversible");
  add_arguments(*command, finalize_arguments(*options));
  command->footer(finalize_explanation);
  command->callback([options, &c] { c.run = [options, &c] { return finalize(c, *options); }; });
}

} // namespace waybill::cli::cluster
