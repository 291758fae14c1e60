// Plans a cluster on this machine, starts it, and runs it until a stop.
#include "apps/waybill/cluster/up.hpp"

#include "apps/waybill/cluster/directory.hpp"
#include "apps/waybill/cluster/ports.hpp"
#include "apps/waybill/cluster/programs.hpp"
#include "apps/waybill/cluster/supervisor.hpp"
#include "apps/waybill/cluster/wholeness.hpp"
#include "apps/waybill/common/signals.hpp"

namespace waybill::cli::cluster {

namespace {

constexpr milliseconds usual_patience{120'000}; ///< for the cluster to answer

plan plan_for(const std::filesystem::path& directory, const up_options& o) {
  const auto before = value_of(remembered_plan(directory));
  auto p = before.value_or(plan{.directory = directory});
  // A node that is left out may hold messages that the others lack.
  if (before && o.nodes && *o.nodes < before->nodes)
    throw client_error{
        {ec::not_allowed,
         "The cluster in `" + directory.string() + "` has " + std::to_string(before->nodes) +
             " nodes and cannot shrink: ask for at least as many, or use another --dir."}};
  p.nodes = o.nodes.value_or(p.nodes);
  return p;
}

/// The ports that were asked for; else the same as before; else free ones.
port_claim claim_ports(context& c, plan& p, const up_options& o) {
  if (o.base_port) {
    p.base_port = *o.base_port;
    return value_of(port_claim::take(p));
  }
  if (p.base_port == 0)
    return value_of(port_claim::find(p));
  if (auto same = port_claim::take(p))
    return *std::move(same);
  auto others = value_of(port_claim::find(p));
  c.err.note("The cluster's previous ports are in use: its ports now start at " +
             std::to_string(p.base_port) + ".");
  return others;
}

/// The same as before; else free ones.
port_claim claim_gateway_ports(context& c, plan& p, const gateway_ports& which) {
  const auto before = p.*which.base;
  auto claimed = value_of(port_claim::for_gateway(p, which));
  if (before != 0 && before != p.*which.base)
    c.err.note(std::string{"The cluster's previous "} + which.protocol +
               " ports are in use: they now start at " + std::to_string(p.*which.base + 1) + ".");
  return claimed;
}

failure does_not_start(const member& m) {
  return {ec::unreachable, "The cluster does not start: " + title(m.plan().name) +
                               " keeps exiting (" + m.last_end() +
                               "). Its log: " + m.plan().log.string()};
}

/// Returns when the cluster answers, or a stop was asked for. @errors why it does not
result<void> await_whole(context& c, supervisor& all, const plan& p) {
  const auto patience = c.timeout.value_or(usual_patience);
  const auto until = std::chrono::steady_clock::now() + patience;
  std::optional<wholeness> asking;
  std::string shown;
  while (!stop_signal::requested()) {
    all.turn({stop_signal::descriptor(), asking ? asking->descriptor_of_yes() : -1}, until);
    if (asking && asking->yes())
      break;
    if (const auto* ill = all.hopeless())
      return does_not_start(*ill);
    if (!asking && all.all_listen())
      asking.emplace(servers_of(p));
    const auto missing = asking ? asking->missing() : std::string{};
    const auto standing = missing.empty() ? all.summary() : missing;
    if (std::chrono::steady_clock::now() >= until)
      return failure{ec::timed_out,
                     "The cluster has not answered for " + to_string(patience) + ": " + standing};
    if (c.err.shows_progress() && std::exchange(shown, standing) != standing)
      c.err.show(standing);
  }
  c.err.clear();
  return {};
}

void tell(context& c, const plan& p, const programs& with) {
  const auto servers = joined_servers(p);
  json nodes = json::array();
  std::string urls, consoles, brokers;
  for (std::uint16_t n = 1; n <= p.nodes; ++n) {
    const auto node = plan_of_node(p, with, n);
    nodes.push_back(json{{"name", node.name}, {"address", loopback(node.port)}, {"amqp", nullptr}});
    nodes.back()["console"] = "http://" + loopback(http_port_of(p, n));
    consoles += " http://" + loopback(http_port_of(p, n));
    nodes.back()["kafka"] = nullptr;
    if (node.kafka_port != 0) {
      nodes.back()["kafka"] = loopback(node.kafka_port);
      brokers += (brokers.empty() ? "" : ",") + loopback(node.kafka_port);
    }
    if (node.amqp_port == 0)
      continue;
    nodes.back()["amqp"] = loopback(node.amqp_port);
    urls += " amqp://" + loopback(node.amqp_port);
  }
  answer(c, {{"servers", servers}, {"directory", p.directory.string()}, {"nodes", nodes}},
         "servers: " + servers + "\n" + (urls.empty() ? "" : "amqp:" + urls + "\n") +
             "console:" + consoles + "\n" + (brokers.empty() ? "" : "kafka: " + brokers + "\n"));
  if (!c.err.shows_progress())
    return;
  c.err.note(
      "The cluster is running; Ctrl-C stops it. For other commands: export WAYBILL_SERVERS=" +
      servers);
  c.err.note("Health and metrics of node 1: http://" + loopback(http_port_of(p, 1)) + "/metrics");
}

} // namespace

status up(context& c, const up_options& o) {
  auto with = value_of(find_programs(o.waybilld));
  with.settings = o.settings;
  const auto directory = std::filesystem::absolute(o.directory).lexically_normal();
  const auto lock = value_of(directory_lock::take(directory));
  auto p = plan_for(directory, o);
  const auto ports = claim_ports(c, p, o);
  const auto amqp_claim = claim_gateway_ports(c, p, amqp_ports);
  const auto kafka_claim = claim_gateway_ports(c, p, kafka_ports);
  if (const auto written = remember(p); !written)
    throw client_error{written.error()};
  supervisor all{p, with, value_of(control_server::open(directory)),
                 [&c](const std::string& text) { c.err.note(text); }};
  const auto whole = await_whole(c, all, p);
  const bool answers = whole && !stop_signal::requested();
  if (answers)
    tell(c, p, with);
  while (answers && !stop_signal::requested())
    all.turn({stop_signal::descriptor()});
  if (c.err.shows_progress())
    c.err.show("Stopping the nodes, then ZooKeeper");
  const bool clean = all.stop();
  c.err.clear();
  if (!whole)
    throw client_error{whole.error()};
  if (!answers)
    throw client_error{{ec::stopping, "Interrupted before the cluster was ready."}};
  if (!clean)
    throw client_error{{ec::not_allowed, "Some processes exited abnormally: their logs are in `" +
                                             directory.string() + "`."}};
  return status::done;
}

} // namespace waybill::cli::cluster
