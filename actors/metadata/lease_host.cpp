// Messages between nodes are CAF's binary form of the structs below, which grow only at their end.
#include "actors/metadata/lease_host.hpp"

#include "actors/coordination/cluster_records.hpp"
#include "actors/peer_board.hpp"

namespace waybill::metadata {

template <class Inspector>
static auto inspect(Inspector& f, bar_report& x) {
  return f(x.barred, x.has, x.granted_for);
}

template <class Inspector>
static auto inspect(Inspector& f, lease_message& x) {
  return f(x.node, x.process, x.to, x.sent_at, x.granted_at, x.wanted, x.has, x.bars, x.reports,
           x.wants_answer, x.has_resigned);
}

template <class Inspector>
static auto inspect(Inspector& f, coordinator_record& x) {
  return f(x.version, x.text);
}

template <class Inspector>
static auto inspect(Inspector& f, peer_message& x) {
  return f(x.lease, x.digest, x.is_in_step, x.request.number, x.request.digests, x.response.number,
           x.response.buckets, x.response.records, x.response.is_complete);
}

} // namespace waybill::metadata

namespace waybill {

namespace {

/// Clients wait so long after the end of a lease, or the node's start, for the next one.
constexpr milliseconds lease_awaited{2'000};
constexpr milliseconds flush_retry_pause{20};
/// ZooKeeper may grant a shorter session than the node has asked for.
constexpr milliseconds lease_duration_max{7'500};

metadata::lease_options lease_options_of(const node_context& node) {
  return {node.node, node.process,
          std::min(node.cluster.session_timeout * 3 / 4, lease_duration_max)};
}

failure change_not_confirmed(std::vector<std::string> nodes, const std::string& own) {
  std::erase(nodes, own);
  std::string names;
  for (const auto& each : nodes)
    names += (names.empty() ? "" : ", ") + each;
  if (nodes.empty())
    return {ec::timed_out,
            "the change is stored, but node " + own +
                " lost ZooKeeper before the other nodes had confirmed it; try again"};
  // A client that repeated it by itself would only hear that it is done already.
  return {ec::in_doubt, "the change is stored, but these nodes do not answer, and may still serve "
                        "without it: " +
                            names +
                            ". Start them, or run `waybill node remove` for those that are gone"};
}

} // namespace

lease_host::lease_host(metadata_actor::pointer self, context_ptr node, parts of)
    : self_{self}, node_{std::move(node)}, actor_{std::move(of)}, rules_{actor_.rules,
                                                                         lease_options_of(*node_),
                                                                         now()},
      served_at_{now()}, outdated_{alarms_of(*self), "node-outdated", node_->node,
                                   alarm_level::critical} {}

lease_host::~lease_host() {
  const failure why{ec::stopping, "the node is stopping"};
  for (const auto& [number, then] : changes_)
    then(why);
  for (const auto& then : awaiting_lease_)
    then(why);
}

bool lease_host::has_leases() const {
  return node_->cluster.is_clustered && node_->has_version(cluster_version_0_4);
}

metadata::record_news lease_host::take_news() {
  return node_->cluster.is_clustered ? rules_.take_news() : actor_.rules.records().take_news();
}

void lease_host::when_applied(std::function<void()> then) {
  actor_.subscribers.when_applied(
      then, [to = self_->address(),
             call = std::make_shared<const metadata_call>(metadata_call{.resume = then})] {
        if (const auto actor = caf::actor_cast<caf::actor>(to))
          caf::anon_send(actor, call);
      });
}

void lease_host::work() {
  if (!node_->cluster.is_clustered || std::exchange(is_working_, true))
    return;
  for (const auto& claim : rules_.take_claims())
    when_applied([this, claim] {
      rules_.applied(claim);
      work();
    });
  answer_changes();
  send_messages();
  report_lease();
  if (!is_flushing_ && now() >= flushes_from_ && rules_.wants_flush(now())) {
    is_flushing_ = true;
    has_flush_counted_ = false;
    actor_.flush();
  }
  is_working_ = false;
}

// ---- The coordinator ----------------------------------------------------------------------------

void lease_host::set_running(const versioned_list& running) {
  listed_.clear();
  for (const auto& [key, each] : running)
    if (const auto record = parse_node_record(each.value))
      listed_[key.substr(node_prefix.size())] = record->process;
  rules_.set_cluster(listed_);
}

void lease_host::end_flush(const flush& which) {
  if (!node_->cluster.is_clustered)
    return;
  rules_.set_cluster(listed_);
  has_flush_counted_ = rules_.end_flush(which) || has_flush_counted_;
}

void lease_host::flush_is_over() {
  is_flushing_ = false;
  if (!has_flush_counted_)
    flushes_from_ = now() + flush_retry_pause;
}

// ---- Requests -----------------------------------------------------------------------------------

void lease_host::await_lease(handler then) {
  awaiting_lease_.push_back(std::move(then));
  report_lease();
}

void lease_host::report_lease() {
  const auto until = has_leases() ? rules_.serves_until() : milliseconds::max();
  node_->serves_until = until;
  const bool serves = now() < until;
  if (serves)
    served_at_ = now();
  if (!serves && now() - served_at_ < lease_awaited)
    return;
  for (const auto& then : std::exchange(awaiting_lease_, {}))
    then(serves ? result<versioned_record>{versioned_record{}} : node_outdated());
  if (serves && outdated_.is_raised())
    outdated_.take_back("the node is up to date, and serves clients again");
  else if (!serves && until != milliseconds{} &&
           !outdated_.is_raised()) // not as it starts or stops
    outdated_.raise("node " + node_->node +
                    " reaches neither ZooKeeper nor most other nodes, so its users and AMQP routes "
                    "may be outdated: it serves only its local owner");
}

void lease_host::propagate(handler then) {
  if (!has_leases())
    return when_applied([then = std::move(then)] { then(versioned_record{}); });
  const auto number = rules_.begin_change(now());
  if (!number)
    return then(versioned_record{});
  changes_[*number] = std::move(then);
  work();
}

void lease_host::answer_changes() {
  for (auto& each : rules_.take_outcomes(now())) {
    const auto then = changes_.extract(each.number);
    if (each.lacking.empty())
      then.mapped()(versioned_record{});
    else
      then.mapped()(change_not_confirmed(std::move(each.lacking), node_->node));
  }
}

void lease_host::resign() {
  rules_.resign();
  work();
}

// ---- Other nodes --------------------------------------------------------------------------------

void lease_host::send_messages() {
  for (auto& [node, message] : rules_.take_messages(now())) {
    const auto link = node_->peers->find(node).latest;
    if (!link || !link->send_lease)
      continue;
    std::vector<char> bytes;
    if (caf::binary_serializer to{nullptr, bytes}; !to(message))
      link->send_lease({bytes.begin(), bytes.end()});
  }
}

void lease_host::receive(const std::string& bytes) {
  metadata::peer_message message;
  if (caf::binary_deserializer from{nullptr, bytes.data(), bytes.size()}; from(message))
    return;
  rules_.receive(message, now());
  actor_.publish();
}

} // namespace waybill
