// The calls about nodes, placement, the cluster's version, and alarms.
#include "actors/admin/exchange.hpp"
#include "actors/figures/figures_desk.hpp"
#include "actors/figures/stop_survey.hpp"
#include "actors/node/version_keeper.hpp"
#include "actors/process_figures.hpp"
#include "actors/rules/alarms/told_alarms.hpp"
#include "net/model/node_health.hpp"

namespace waybill {

namespace {

constexpr std::size_t moved_replicas_max = 100; ///< of a partition
constexpr std::size_t adopted_topics_max = 1'000;
constexpr milliseconds alarms_wait_max{60'000};
constexpr milliseconds peer_alarms_age_max{500};

// ---- Nodes --------------------------------------------------------------------------------------

auto all_nodes(const admin_exchange& exchange) {
  return exchange.request(exchange.session().partitions(), atom::nodes_v);
}

void serve(const model::list_nodes_request& /*request*/,
           const reply_to<model::list_nodes_request>& reply) {
  reply.relay<node_list>(all_nodes(reply));
}

/// Shows what every client may know.
void serve(const model::find_nodes_request& /*request*/,
           const reply_to<model::find_nodes_request>& reply) {
  reply.await<node_list>(all_nodes(reply), [reply](const node_list& nodes) {
    auto shown = to_model(nodes);
    for (auto& each : shown) {
      each.actors.clear();
      each.rack.clear();
      each.reachable = false;
    }
    reply.send(std::move(shown));
  });
}

void serve(const model::list_members_request& /*request*/,
           const reply_to<model::list_members_request>& reply) {
  reply.await<node_list>(all_nodes(reply), [reply](const node_list& nodes) {
    std::vector<model::cluster_member> members;
    members.reserve(nodes.size());
    for (const auto& each : nodes)
      members.push_back({each.name, each.record.process, each.reachable, each.state});
    reply.send(std::move(members));
  });
}

void serve(const model::node_stats_request& request, const admin_reply<node_stats>& reply) {
  const auto used = read_process_figures();
  reply.send({.process = used.process,
              .machine = used.machine,
              .started = reply.node().started,
              .cpu_user = used.cpu_user,
              .cpu_system = used.cpu_system,
              .memory_bytes = used.memory_bytes,
              .memory_peak_bytes = used.memory_peak_bytes,
              .syncs = reply.node().data->statistics().sync_calls});
  if (request.reset_memory_peak)
    reset_memory_peak();
}

call_terms terms(const model::finalize_request& request, const admin_caller& /*caller*/) {
  return {{need{}}, request.dry_run ? "" : "cluster finalize"};
}
void serve(const model::finalize_request& request, const plain_reply& reply) {
  auto& session = reply.session();
  const auto versions =
      find_role<version_keeper_actor>(session.self->system(), role::version_keeper);
  if (request.dry_run)
    reply.relay<done>(session.self->request(versions, session.change_timeout(), atom::verify_v));
  else
    reply.relay<done>(session.self->request(versions, session.change_timeout(), atom::finalize_v));
}

call_terms terms(const model::set_membership_request& request, const admin_caller& /*caller*/) {
  return {{need{}}, "node " + request.node + " becomes " + request.state};
}
void serve(const model::set_membership_request& request, const plain_reply& reply) {
  reply.relay<done>(reply.change(atom::nodes_v, request.node, request.state));
}

call_terms terms(const model::can_stop_request& request, const admin_caller& /*caller*/) {
  return {{request.reserve ? need{} : need{need::kind::oversee}}};
}
void serve(const model::can_stop_request& request,
           const admin_reply<model::stop_permission>& reply) {
  auto& session = reply.session();
  const auto survey = spawn_stop_survey(session.self->system(), session.args.node,
                                        request.reserve ? stop_request::reserve : stop_request::ask,
                                        session.short_timeout());
  reply.await<stop_verdict>(reply.request(survey, atom::verify_v),
                            [reply](const stop_verdict& found) {
                              reply.send({found.can_stop, found.text, found.is_final});
                            });
}

// ---- Placement ----------------------------------------------------------------------------------

call_terms terms(const model::move_partition_request& request, const admin_caller& /*caller*/) {
  if (request.nodes.size() > moved_replicas_max)
    return {.refusal = too_many("nodes", moved_replicas_max)};
  return {{need{}}, "partition move " + request.topic + in_partition(request.partition)};
}
void serve(const model::move_partition_request& request, const plain_reply& reply) {
  reply.relay<done>(
      reply.change(atom::move_v, move_wish{request.topic, request.partition, request.nodes}));
}

call_terms terms(const model::force_leader_request& request, const admin_caller& /*caller*/) {
  return {{need{}},
          "partition force-leader " + request.topic + in_partition(request.partition) + " on " +
              request.node};
}
void serve(const model::force_leader_request& request, const admin_reply<forced_info>& reply) {
  reply.relay<forced_leader>(
      reply.change(atom::force_v, request.topic, request.partition, request.node));
}

call_terms terms(const model::adopt_request& request, const admin_caller& /*caller*/) {
  const auto& options = request.options;
  if (std::max(options.topics.size(), options.names.size()) > adopted_topics_max)
    return {.refusal = too_many("topics", adopted_topics_max)};
  if (!options.dry_run)
    return {{need{}}, "cluster adopt"};
  call_terms dry_run; // an audit asks this, for replicas that nobody serves
  for (const auto& topic : options.topics)
    dry_run.needs.push_back({need::kind::look, topic});
  if (dry_run.needs.empty())
    dry_run.needs.push_back({need::kind::oversee});
  return dry_run;
}
void serve(const model::adopt_request& request, const admin_reply<adoption_info>& reply) {
  const auto& options = request.options;
  adopt_wish plan{
      .only_tells = options.dry_run, .replicas = options.replicas, .shown = options.shown};
  plan.topics = options.topics;
  plan.names.insert(options.names.begin(), options.names.end());
  reply.relay<adoption_ptr>(reply.change(atom::adopt_v, plan));
}

// ---- Alarms -------------------------------------------------------------------------------------

alarm_desk_actor alarm_handler(const admin_exchange& exchange) {
  return find_role<alarm_desk_actor>(exchange.session().self->system(), role::alarm_desk);
}

/// A client that names another process knows none of this process's changes.
void serve(const model::alarms_request& request, const admin_reply<alarm_list>& reply) {
  auto& session = reply.session();
  const auto started = reply.node().started;
  const bool is_known = request.started == started;
  const auto wait = std::clamp(request.wait, milliseconds{0}, alarms_wait_max);
  reply.await<alarm_news_ptr>(session.self->request(alarm_handler(reply), session.timeout() + wait,
                                                    atom::follow_v,
                                                    is_known ? request.after : std::uint64_t{0},
                                                    is_known ? wait : milliseconds{0}),
                              [reply, started](const alarm_news_ptr& news) {
                                reply.send({started, news->last, to_model(news->raised),
                                            news->unlisted, to_model(news->changes), news->missed});
                              });
}

void serve(const model::peer_alarms_request& request, const admin_reply<alarm_list>& reply) {
  const auto send = [&request, reply](const picture_ptr& cluster) {
    const auto found = std::ranges::find(cluster->nodes, request.node,
                                         [](const pictured_node& each) { return each.node.name; });
    if (found == cluster->nodes.end() || found->late.is_stale)
      return reply.refuse(
          {ec::unreachable, "node " + reply.node().node + " gets no response from it"});
    const auto& news = *found->news;
    reply.send({found->node.record.started, news.changes->empty() ? 0 : news.changes->back().number,
                to_model(news.raised), news.unlisted, to_model(*news.changes)});
  };
  const auto metrics =
      find_role<figures_desk_actor>(reply.session().self->system(), role::figures_desk);
  reply.await<picture_ptr>(reply.request(metrics, atom::list_v, peer_alarms_age_max), send);
}

call_terms terms(const model::tell_alarms_request& /*request*/, const admin_caller& caller) {
  if (caller.is_node() || !caller.grants.empty())
    return {};
  return {.refusal = failure{ec::not_allowed,
                             "only a user with a grant may raise alarms: give the user one"}};
}
void serve(const model::tell_alarms_request& request, const plain_reply& reply) {
  told_alarms reported{reply.caller().name,
                       request.source,
                       {},
                       std::min<milliseconds>(request.stays, told_stays_max)};
  for (const auto& each : request.alarms)
    if (reported.alarms.size() <= told_at_once_max) // one too many is enough for the refusal
      reported.alarms.push_back({each.name, each.detail, each.raised});
  reply.relay<done>(reply.request(alarm_handler(reply), atom::alarm_v, reported));
}

} // namespace

std::span<const call_row> cluster_rows() {
  static constexpr std::array rows{
      row<model::list_nodes_request, on_cluster<need::kind::oversee>, serve>,
      row<model::find_nodes_request, open_to_all, serve>,
      row<model::list_members_request, node_only, serve>,
      row<model::node_stats_request, on_cluster<need::kind::oversee>, serve>,
      row<model::finalize_request, terms, serve>,
      row<model::set_membership_request, terms, serve>,
      row<model::move_partition_request, terms, serve>,
      row<model::force_leader_request, terms, serve>,
      row<model::adopt_request, terms, serve>,
      row<model::alarms_request, on_cluster<need::kind::oversee>, serve>,
      row<model::peer_alarms_request, on_cluster<need::kind::oversee>, serve>,
      row<model::can_stop_request, terms, serve>,
      row<model::tell_alarms_request, terms, serve>,
  };
  return rows;
}

} // namespace waybill
