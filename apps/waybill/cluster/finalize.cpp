// Runs `waybill cluster finalize`, with the progress of its audit.
#include "apps/waybill/cluster/finalize.hpp"

#include "apps/waybill/common/signals.hpp"
#include "apps/waybill/common/text.hpp"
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
Example: waybill cluster finalize --dry-run && waybill cluster finalize)";

std::string finalize_text(const json& outcome) {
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

status finalize(context& c, const admin::finalize_options& options) {
  client cluster = c.connect();
  std::atomic<std::uint64_t> replicas{0};
  json outcome;
  {
    const progress shown{c.err, [&replicas] { return counted(replicas, "replica") + " audited"; }};
    outcome = admin::finalize_cluster(cluster, options,
                                      {stop_signal::requested, [](const auto&, const auto&) {},
                                       [&replicas](const auto&) { ++replicas; }});
  }
  answer(c, outcome, finalize_text(outcome));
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
