// Partitions and nodes over HTTP: moves, force, bans, adoption; and backups.
#include "net/api/commands/parts.hpp"

#include "net/admin/clients.hpp"
#include "net/admin/cluster.hpp"
#include "net/admin/placement.hpp"
#include "net/admin/topics.hpp"
#include "net/admin/upgrading.hpp"
#include "net/api/commands/jobs.hpp"

#include <charconv>

namespace waybill::api::commands {

namespace {

admin::moving_hooks hooks_of(job& j) {
  return {j.stop_check(), [&j](admin::moves_done now) {
            j.set_done(now.done);
            j.set_total(now.of);
          }};
}

reply list_partitions(call& c) {
  const auto topic = c.depot().describe_topic(c.name("topic"));
  return list_of(topic.partitions, [&topic](const partition_info& p) {
    return admin::partition_json(topic.name, p);
  });
}

json partition_now(admin_api& depot, const std::string& topic, std::uint32_t number) {
  return admin::partition_json(topic, admin::find_partition(depot, topic, number));
}

reply describe_partition(call& c) {
  return partition_now(c.depot(), c.name("topic"), small_number(c, "partition").value());
}

reply move_partition(jobs& work, const call& c) {
  c.by()->require({need::kind::administer});
  admin::move_request request;
  c.read(admin::move_arguments(request));
  const admin::partition_move move{c.name("topic"), small_number(c, "partition").value(),
                                   request.nodes};
  static_cast<void>(admin::find_partition(c.depot(), move.topic, move.partition));
  return work.start(c, {"move", partition_text(move.topic, move.partition)},
                    [move, within = request.within](job& j, admin_api& depot) {
                      admin::carry_out(depot, {move}, within, hooks_of(j));
                      return partition_now(depot, move.topic, move.partition);
                    });
}

reply force_leader(call& c) {
  c.by()->require({need::kind::administer});
  const auto topic = c.name("topic"), node = c.name("node");
  const auto number = small_number(c, "partition").value();
  const auto warning = admin::warning_of_force(c.depot(), topic, number, node);
  if (const auto name = partition_text(topic, number); c.text("confirm") != name)
    throw bad_argument(warning + " To continue, repeat it with confirm=" + name);
  return admin::forced_json(topic, number, node, c.depot().force_leader(topic, number, node));
}

reply drain_node(jobs& work, const call& c) {
  c.by()->require({need::kind::administer});
  admin::drain_wish wish{c.name("node")};
  c.read(admin::drain_arguments(wish));
  const auto moves = admin::moves_off(c.depot(), wish);
  return work.start(c, {"drain", wish.node, false, moves.size()}, [wish](job& j, admin_api& depot) {
    return admin::drain_node(depot, wish, hooks_of(j));
  });
}

reply remove_node(jobs& work, const call& c) {
  c.by()->require({need::kind::administer});
  admin::drain_wish options{c.name("node")};
  c.read(admin::drain_arguments(options));
  admin::check_removable(c.depot(), options);
  const auto moves = admin::moves_off(c.depot(), options);
  return work.start(c, {"drain", options.node, false, moves.size()},
                    [options](job& j, admin_api& cluster) {
                      return admin::remove_node(cluster, options, hooks_of(j));
                    });
}

reply activate_node(call& c) { return admin::activate_node(c.depot(), c.name("node")); }

reply rebalance(jobs& work, const call& c) {
  const bool dry = is_dry(c);
  c.by()->require({dry ? need::kind::oversee : need::kind::administer});
  return work.start(c, {"rebalance", "", dry},
                    [dry, within = c.span("within")](job& j, admin_api& depot) {
                      return dry ? admin::plan_json(admin::planned_moves(depot))
                                 : admin::rebalance(depot, within, hooks_of(j));
                    });
}

json adopt(job& j, admin_api& depot, const adoption_wish& wish) {
  const auto told = depot.adopt_copies(wish);
  if (told.is_other)
    throw bad_argument(
        "the plan has changed since the dry run, and nothing was done: make a new dry run");
  if (wish.dry_run)
    return admin::adoption_json(told);
  const auto not_leading =
      admin::wait_for_leaders(depot, told, admin::adopted_lead_within, j.stop_check());
  return admin::adoption_json(told, &not_leading);
}

/// A plan has all 64 bits, which `call::number` does not take.
std::uint64_t confirmed_plan(const call& c) {
  const auto text = c.text("confirm").value_or("");
  const auto* const end = text.data() + text.size();
  std::uint64_t plan = 0;
  if (std::from_chars(text.data(), end, plan).ptr != end || plan == 0)
    throw bad_argument(
        "this cannot be undone: make a dry run, and repeat it with that `plan` as confirm");
  return plan;
}

reply adopt_copies(jobs& work, const call& c) {
  c.by()->require({need::kind::administer});
  adoption_wish wish;
  c.read(admin::adopt_arguments(wish));
  wish.shown = is_dry(c) ? 0 : confirmed_plan(c);
  return work.start(c, {"adopt", "", wish.dry_run},
                    [wish](job& j, admin_api& depot) { return adopt(j, depot, wish); });
}

reply finalize_cluster(jobs& work, const call& c) {
  c.by()->require({need::kind::administer});
  admin::finalize_options options;
  c.read(admin::finalize_arguments(options));
  options.dry_run = is_dry(c);
  if (!options.dry_run && c.text("confirm") != "finalize")
    throw bad_argument(
        "no node can be downgraded afterwards: to continue, repeat it with confirm=finalize");
  return work.start(c, {"finalize", "", options.dry_run}, [options](job& j, admin_api& cluster) {
    std::uint64_t audited = 0;
    return admin::finalize_cluster(cluster, options,
                                   {j.stop_check(), [](const auto&, const auto&) {},
                                    [&j, &audited](const auto&) { j.set_done(++audited); }});
  });
}

reply list_backups(call& c) {
  auto all = admin::list_backups(c.depot());
  std::ranges::sort(all, {}, &backup_status::name);
  return list_of(all, admin::backup_json);
}

reply close_node_connection(call& c) {
  return json_of(admin::close_connection(
      c.depot(), {c.name("node"), c.count("connection"), c.text("reason").value_or("")}));
}

} // namespace

endpoints cluster_endpoints(jobs& work) {
  const auto with_jobs = [&work](reply (*start)(jobs&, const call&)) {
    return [&work, start](call& c) { return start(work, c); };
  };
  const auto standing = [](node_standing how) {
    return [how](call& c) -> reply { return admin::set_standing(c.depot(), c.name("node"), how); };
  };
  return {{"listPartitionsOfTopic", lane::asking, list_partitions},
          {"describePartition", lane::asking, describe_partition},
          {"movePartition", lane::asking, with_jobs(move_partition)},
          {"forceLeader", lane::asking, force_leader},
          {"drainNode", lane::asking, with_jobs(drain_node)},
          {"removeNode", lane::asking, with_jobs(remove_node)},
          {"activateNode", lane::asking, activate_node},
          {"rebalance", lane::asking, with_jobs(rebalance), effect::looks},
          {"adoptCopies", lane::asking, with_jobs(adopt_copies), effect::looks},
          {"finalizeCluster", lane::asking, with_jobs(finalize_cluster), effect::looks},
          {"closeConnection", lane::asking, close_node_connection},
          {"banNode", lane::asking, standing(node_standing::banned)},
          {"unbanNode", lane::asking, standing(node_standing::welcome)},
          {"listBackups", lane::asking, list_backups}};
}

} // namespace waybill::api::commands
