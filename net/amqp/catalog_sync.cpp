// The catalog as the host of `topology_sync`: it carries out the steps, and stores the replica.
#include "net/amqp/catalog.hpp"

#include "actors/coordination/cluster_records.hpp"
#include "actors/coordination/known_topics.hpp"
#include "actors/rules/replication/upgrade.hpp"

#include <algorithm>
#include <deque>

namespace waybill::amqp {

namespace {

/// Changes that nobody waits for on this node gather for so long.
constexpr milliseconds marker_pause{20};
constexpr std::size_t changes_under_way_max = 256, lines_per_write = 2'000;
constexpr std::uint64_t replica_room_bytes = 24u << 20; ///< beyond the store's reserve

} // namespace

void catalog::open_replica() {
  const auto& node = bridge_.node();
  auto stored = node.data->records(std::string{topology_replica::store_prefix});
  if (!stored)
    bridge_.log("this node cannot read its replica of the AMQP exchanges, queues and "
                "bindings, and uses the coordinator's: " +
                stored.error().detail);
  // A node gives up a session after two timeouts. Only then does it reach a new coordinator.
  sync_.emplace(node.node, stored ? *std::move(stored) : stored_lines{},
                3 * node.cluster.session_timeout);
  // A node that has served topics in a cluster may still have a single node's records of long ago.
  if (!has_served_in_cluster(*node.data))
    if (const auto own = node.data->records(std::string{topology_replica::single_node_prefix}))
      sync_->replica().inherit(*own);
  recovering_at_ = bridge_.on().now(); // it may be in step before the first tick
  status_ = {.may_lack_routes = true, .is_alone = sync_->is_alone()};
}

void catalog::take_for_replica(const versioned_list& records, news_kind kind) {
  if (kind == news_kind::interrupted)
    sync_->interrupt();
  if (kind == news_kind::everything)
    sync_->begin_listing();
  if (kind != news_kind::changes)
    ++interruptions_;
  for (const bool markers : {true, false}) // a marker says whether the others count
    for (const auto& [key, each] : records)
      if (key.starts_with(marker_prefix) == markers)
        sync_->take(key, {each.version, each.value});
  apply_trusted();
  if (sync_->has_work(wall_now()))
    start_sync();
}

void catalog::apply_trusted() {
  const auto news = sync_->take_trusted();
  const std::lock_guard lock{view_guard_};
  for (const auto& [key, each] : news)
    apply(key, each.version, each.text);
  applied_ += news.size();
  update_status();
  look_at_gauges();
}

/// A node whose disk is new, or older than a backup, cannot see that the coordinator has lost
/// records. Only the other nodes can tell it. Beside a node of release 0.1.0 it must do
/// without that, because such a node writes no markers.
bool catalog::awaits_peers() const { return sync_ && !has_older_peer_ && !has_heard_peers_; }

void catalog::update_status() {
  const bool is_alone = sync_->is_alone();
  has_heard_peers_ = sync_->has_peers() && !is_alone;
  status_ = {.may_lack_routes = sync_->is_recovering() || awaits_peers(), .is_alone = is_alone};
}

void catalog::apply_status() {
  const std::lock_guard lock{view_guard_};
  update_status();
}

task<> catalog::look_for_older_peer() {
  const admin_call call = list_nodes_call{};
  const auto answer = co_await bridge_.ask(call);
  if (const auto* const nodes = std::get_if<node_list>(&answer))
    has_older_peer_ = std::ranges::any_of(*nodes, [](const node_view& each) {
      return each.reachable && each.record.process != process_id{} &&
             versions_of(each.record).highest < cluster_version_0_2;
    });
  apply_status();
}

// ---- Steps --------------------------------------------------------------------------------------

/// A record that finds no room stops the node. The replica then waits in memory.
bool catalog::can_store() {
  return sync_->replica().has_unstored() &&
         bridge_.node().data->has_room_for_records(replica_room_bytes);
}

void catalog::tick_sync() {
  if (sync_->is_recovering())
    recovering_at_ = bridge_.on().now();
  if (awaits_peers() && !bridge_.node().has_version(cluster_version_0_2) &&
      !surveying_.is_running()) {
    surveying_ = look_for_older_peer();
    surveying_.start();
  }
  if (sync_->has_work(wall_now()) || sync_->has_new_covers() || stored_ < awaited_ || can_store())
    start_sync();
  synced_.notify(); // those who wait look at their deadlines
}

void catalog::start_sync() {
  if (syncing_.is_running())
    return;
  syncing_ = sync_while_needed();
  syncing_.start();
}

task<> catalog::sync_while_needed() {
  for (;;) {
    const bool goes_on = co_await sync_step();
    report_recovery();
    synced_.notify();
    if (!goes_on)
      co_return;
    if (sync_->is_in_step() && stored_ >= awaited_) {
      const auto pause = pause_.emplace(bridge_.sleep(marker_pause));
      co_await pause;
    }
    if (stored_ >= awaited_ && !sync_->has_work(wall_now()))
      co_return;
  }
}

task<bool> catalog::sync_step() {
  const auto began_in = interruptions_;
  sync_->begin_step();
  const record_errand flushing{.what = record_errand::kind::flush, .patience = request_timeout()};
  const auto flushed = co_await run(flushing);
  if (!flushed || interruptions_ != began_in)
    co_return false;
  const sync_time now{bridge_.on().now(), wall_now()};
  const auto changes = sync_->decide(now);
  apply_trusted();
  report_recovery();
  synced_.notify();
  const bool is_in_step = sync_->is_in_step();
  const auto covered = applied_;
  const auto written = co_await write_all(changes);
  if (!written || interruptions_ != began_in)
    co_return false;
  if (!*written || !is_in_step)
    co_return !changes.empty();
  sync_->end_step();
  apply_status();
  while (can_store()) {
    record_errand storing{.what = record_errand::kind::store, .patience = request_timeout()};
    storing.lines = sync_->replica().take_unstored(lines_per_write);
    const auto stored = co_await run(std::move(storing));
    if (!stored)
      co_return false;
    if (!sync_->replica().has_unstored_marker())
      break; // what has come meanwhile goes with the next marker
  }
  stored_ = covered;
  co_return true;
}

task<result<bool>> catalog::write_all(const record_changes& changes) {
  const auto began_in = interruptions_;
  std::deque<pending<result<versioned_record>>> under_way;
  bool are_written = true;
  for (std::size_t sent = 0, answered = 0; answered < changes.size(); ++answered) {
    for (; sent < changes.size() && under_way.size() < changes_under_way_max; ++sent) {
      const auto& each = changes[sent];
      under_way.push_back(
          run({record_errand::kind::put, each.key, {each.over, each.text}, request_timeout()}));
    }
    const auto after = co_await under_way.front();
    under_way.pop_front();
    if (!after)
      co_return after.error();
    if (interruptions_ != began_in)
      co_return false;
    are_written = are_written && after->value == changes[answered].text;
  }
  co_return are_written;
}

task<bool> catalog::await_replica(std::uint64_t interruptions) {
  const auto wanted = awaited_ = applied_;
  for (const auto until = bridge_.deadline(); stored_ < wanted;) {
    if (interruptions_ != interruptions || bridge_.on().now() >= until)
      co_return false;
    if (pause_)
      pause_->give(true);
    if (!syncing_.is_running() && wanted > tried_) { // after a failure the tick tries again
      tried_ = wanted;
      start_sync();
    }
    co_await synced_.next();
  }
  co_return interruptions_ == interruptions;
}

// ---- For people ---------------------------------------------------------------------------------

void catalog::report_recovery() {
  const auto awaited = sync_->awaited();
  if (!awaited && recovery_alarm_.is_raised())
    recovery_alarm_.take_back("the coordinator has the AMQP exchanges, queues and bindings again");
  if (!awaited || sync_->replica().is_empty()) {
    recovery_detail_.clear();
    return;
  }
  std::string detail = "the coordinator has lost AMQP exchanges, queues or bindings, and the nodes "
                       "are restoring them; until then messages to exchanges are refused";
  for (const auto& each : *awaited)
    detail += (&each == &awaited->front() ? "; no answer yet from " : ", ") + each;
  if (std::exchange(recovery_detail_, detail) != detail)
    recovery_alarm_.raise(detail);
}

} // namespace waybill::amqp
