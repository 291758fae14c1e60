// The metadata actor as the environment of `metadata::sync`: it reads the replica from the store,
// carries out the steps, and raises the alarms.
#include "actors/metadata/metadata_state.hpp"
#include "actors/metadata/rows.hpp"
#include "actors/node/version_keeper.hpp"
#include "storage/amqp/records.hpp"

namespace waybill {

namespace {

/// Changes that nobody waits for on this node gather for so long.
constexpr milliseconds step_pause{20};
constexpr std::size_t requests_under_way_max = 256, lines_per_write = 2'000;
constexpr std::uint64_t replica_room_bytes = 24u << 20; ///< beyond the store's reserve
/// Publishes to exchanges wait so long for the other nodes. Then they are nacked.
constexpr milliseconds nacking_after{2'000};
constexpr milliseconds pause_noted_after{30'000};
/// Time to correct a setting that is older than its operator thinks.
constexpr milliseconds pause_after_restore = std::chrono::minutes{5};
/// In the store: milliseconds since 1970, after a line with the record's version.
constexpr const char* pause_key = "restore/paused-until";

/// What cannot be read comes back from the coordinator.
metadata::stored_lines lines_below(const store& data, std::string_view prefix) {
  auto found = data.records(std::string{prefix});
  return found ? *std::move(found) : metadata::stored_lines{};
}

std::optional<std::uint64_t> stored_time(const store& data, std::string_view key) {
  const auto stored = lines_below(data, key);
  if (stored.empty())
    return std::nullopt;
  std::string_view text = stored.front().second;
  static_cast<void>(metadata::take_number(text));
  return metadata::take_number(text);
}

/// A standby of release 0.2.0 says only up to when its messages are complete.
std::uint64_t standby_time(const store& data) {
  return stored_time(data, metadata::replica::standby_time_key)
      .value_or(stored_time(data, "restore/reached").value_or(0));
}

void read_pause(const node_context& node, metadata_start& to) {
  const auto& data = *node.data;
  const auto latest = node.started + pause_after_restore;
  if (const auto stored = stored_time(data, pause_key)) {
    to.paused_until = std::min(latest, wall_time{milliseconds{*stored}});
  } else if (!stored_cluster_version(data) && !lines_below(data, "restore/begun").empty()) {
    to.paused_until = latest;
    to.pause_line = {{pause_key, "1\n" + std::to_string(latest.time_since_epoch().count())}};
  } else {
    return;
  }
  const auto between = lines_below(data, "restore/between-cuts");
  to.restored = {to.paused_until - pause_after_restore,
                 between.empty() || between.front().second.empty()};
}

std::string awaited_text(const std::vector<std::string>& nodes) {
  std::string text;
  for (const auto& each : nodes)
    text += (text.empty() ? "; no answer yet from " : ", ") + each;
  return text;
}

/// @param detail empty: the alarm is over
void set_alarm(standing_alarm& alarm, std::string& last, const std::string& detail,
               const char* otherwise) {
  if (std::exchange(last, detail) == detail)
    return;
  if (detail.empty())
    alarm.take_back(otherwise);
  else
    alarm.raise(detail);
}

} // namespace

metadata_start read_metadata(const node_context& node) {
  using metadata::replica;
  const auto& data = *node.data;
  auto lines = lines_below(data, replica::store_prefix);
  for (const auto& each : metadata::all_rows())
    if (each.store_prefix != replica::store_prefix)
      for (auto& line : lines_below(data, std::string{each.store_prefix}.append(each.prefix)))
        lines.push_back(std::move(line));
  // A node gives up a session after two timeouts. Only then does it reach a new coordinator.
  const metadata::sync_options options{
      node.node,
      node.cluster.is_clustered ? metadata::node_kind::clustered : metadata::node_kind::single,
      3 * node.cluster.session_timeout, node.cluster.is_single_node};
  const auto own_version = stored_cluster_version(data);
  metadata_start start{{metadata::all_rows(), options, lines}};
  read_pause(node, start);
  if (!node.cluster.is_clustered)
    return start;
  auto& records = start.rules.records();
  // A node that has served topics in a cluster may still have a single node's records of long ago.
  if (!has_served_in_cluster(data))
    records.inherit(lines_below(data, replica::single_node_prefix), standby_time(data));
  // Earlier releases have kept these two in other places.
  if (own_version && !records.has_any(cluster_prefix))
    records.offer(std::string{version_key}, to_text(version_record{own_version->version}));
  if (!records.has_any(topic_prefix))
    for (const auto& [id, known] : known_topics(data))
      if (known.record.deleted)
        records.note_deletion(metadata::object_id{id.value});
  return start;
}

// ---- Steps --------------------------------------------------------------------------------------

bool metadata_state::has_work() const {
  return !is_repaired_ || !unstored_.empty() || rules_.has_work(now_of(*self_).wall);
}

/// A record that finds no room stops the node. The replica then waits in memory.
bool metadata_state::has_room() const {
  return node_->data->has_room_for_records(is_clustered() ? replica_room_bytes : 0);
}

void metadata_state::flush_all(std::function<void(const std::optional<lease_host::flush>&)> then) {
  std::string prefixes;
  for (const auto& each : metadata::all_rows())
    prefixes.append(each.prefix).push_back(' ');
  when_answered<void>(
      self_->request(coordinator_, step_timeout(), atom::flush_v, prefixes.append(node_prefix)),
      [this, which = leases_.begin_flush(), began_in = interruptions_,
       then = std::move(then)](const result<void>& flushed) {
        then(flushed && interruptions_ == began_in ? std::optional{which} : std::nullopt);
      });
}

/// Apart from the steps, so that it waits for no marker and no disk.
void metadata_state::renew_lease() {
  flush_all([this](const std::optional<lease_host::flush>& done) {
    if (done && is_listed_)
      leases_.end_flush(*done);
    leases_.flush_is_over();
    leases_.work();
  });
}

void metadata_state::begin_step() {
  is_step_due_ = false;
  if (!is_up_ || !coordinator_ || std::exchange(is_stepping_, true))
    return;
  step_began_in_ = interruptions_;
  storing_ = std::exchange(unstored_, {});
  rules_.begin_step();
  flush_all([this](const std::optional<lease_host::flush>& done) {
    if (done)
      decide(*done);
    else
      end_step(false);
  });
}

void metadata_state::decide(const lease_host::flush& after) {
  const auto now = now_of(*self_);
  const auto all = std::make_shared<metadata::sync_requests>(rules_.decide({now.steady, now.wall}));
  is_listed_ = is_listed_ || all->reads.empty();
  is_repaired_ = is_repaired_ || !records().has_disputes();
  publish();
  if (is_listed_)
    leases_.end_flush(after);
  leases_.work();
  if (is_repaired_ || !is_clustered())
    for (const auto& each : std::exchange(held_, {}))
      run(each);
  for (const auto& key : records().take_merged())
    tell_event(*self_, {"settings-merged", key.substr(topic_prefix.size()), alarm_level::warning,
                        "ZooKeeper and this node had different retention settings for the topic, "
                        "and neither is known to be newer: it has those that delete least"});
  if (!is_clustered() && !has_room())
    return end_step(false);
  send_requests(all, 0);
}

void metadata_state::send_requests(const std::shared_ptr<metadata::sync_requests>& all,
                                   std::size_t from) {
  const auto count = all->reads.size() + all->writes.size();
  if (from == count) {
    if (!records().is_in_step() || records().has_disputes())
      return end_step(count > 0);
    rules_.end_step();
    publish();
    return store_step(std::exchange(storing_, {}));
  }
  const auto to = std::min(count, from + requests_under_way_max);
  const auto one_done = after_all(to - from, [this, all, to](const result<void>& outcome) {
    if (outcome && interruptions_ == step_began_in_)
      send_requests(all, to);
    else // a record that was another by then needs a new decision
      end_step(!outcome && outcome.error().code == ec::overloaded);
  });
  for (; from < std::min(to, all->reads.size()); ++from)
    when_answered<versioned_record>(
        self_->request(coordinator_, step_timeout(), atom::get_v, all->reads[from]),
        [this, key = all->reads[from], one_done](const result<versioned_record>& found) {
          if (found && interruptions_ == step_began_in_)
            records().take_evidence(key, {found->version, found->value});
          one_done(found ? result<void>{} : found.error());
        });
  for (; from < to; ++from) {
    const auto& change = all->writes[from - all->reads.size()];
    when_answered<versioned_record>(
        self_->request(coordinator_, step_timeout(), atom::put_v, change.key, change.over,
                       change.text),
        [&change, all, one_done](const result<versioned_record>& after) {
          if (!after)
            return one_done(after.error());
          one_done(after->value == change.text ? result<void>{} : failure{ec::overloaded, {}});
        });
  }
}

/// What comes while the lines are written goes with the next marker.
void metadata_state::store_step(std::vector<request_ptr> waiting) {
  const auto finish = [this, waiting] {
    for (const auto& each : waiting)
      each->answer(versioned_record{});
    end_step(true);
  };
  if (!records().has_unstored() || !has_room())
    return finish();
  auto lines = records().take_unstored(lines_per_write);
  if (lines.size() < lines_per_write)
    return store(std::move(lines), finish);
  store(std::move(lines), [this, waiting] { store_step(waiting); });
}

/// Without a timeout: the writer answers, or ends and the node with it. It also answers an empty
/// list only after the earlier ones.
void metadata_state::store(metadata::stored_lines lines, std::function<void()> then) {
  when_answered<void>(
      self_->request(find_role<storage_writer_actor>(self_->system(), role::storage_writer),
                     caf::infinite, atom::record_v, record_list{std::move(lines)}),
      [then = std::move(then)](const result<void>& written) {
        if (written)
          then();
      });
}

/// @param goes_on false: the next step needs news, or time
void metadata_state::end_step(bool goes_on) {
  is_stepping_ = false;
  for (auto& each : std::exchange(storing_, {}))
    unstored_.push_back(std::move(each));
  if (!goes_on || !has_work())
    return;
  if (!unstored_.empty() || !rules_.status().is_confirmed)
    return begin_step();
  is_step_due_ = true;
  self_->delayed_send(self_, step_pause, atom::replay_v);
}

// ---- For people ---------------------------------------------------------------------------------

void metadata_state::look_at_alarms() {
  const auto found = rules_.status();
  const bool are_routes_lost = rules_.is_in_round() && records().has_any(amqp::record_prefix);
  set_alarm(routes_lost_, routes_lost_detail_,
            are_routes_lost
                ? "the coordinator has lost AMQP exchanges, queues or bindings, and the "
                  "nodes are restoring them; until then messages to exchanges are "
                  "refused" +
                      awaited_text(rules_.awaited())
                : "",
            "the coordinator has the AMQP exchanges, queues and bindings again");
  const auto now = now_of(*self_).steady;
  if (found.is_confirmed || !is_up_ || !unconfirmed_since_) // `coordinator-lost` says the same
    unconfirmed_since_ = now;
  std::string detail;
  const bool is_urgent = found.may_lack_records || !unconfirmed_detail_.empty();
  if (now - *unconfirmed_since_ > (is_urgent ? nacking_after : pause_noted_after))
    detail = std::string{rules_.is_in_round()
                             ? "the nodes are restoring what ZooKeeper has lost"
                             : "most nodes have not confirmed that ZooKeeper has all settings"} +
             ", so this node pauses retention and the expiry of queues" +
             (found.may_lack_records ? ", and refuses AMQP messages to exchanges" : "") +
             awaited_text(rules_.awaited());
  set_alarm(unconfirmed_, unconfirmed_detail_, detail,
            is_up_ ? "the settings are confirmed" : "ZooKeeper cannot be reached");
}

} // namespace waybill
