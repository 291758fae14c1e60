// Migrates a topic's record wherever it is stored, and only then raises the version beside it.
#include "actors/node/data_migration.hpp"

#include "actors/coordination/known_topics.hpp"
#include "actors/coordination/topic_migration.hpp"
#include "actors/coordination/zookeeper_coordinator.hpp"
#include "actors/metadata/rows.hpp"
#include "actors/node/version_keeper.hpp"
#include "actors/rules/metadata/replica.hpp"
#include "actors/rules/replication/upgrade.hpp"
#include "storage/model/transaction_records.hpp"
#include "storage/model/trash.hpp"

#include <nlohmann/json.hpp>

#include <set>
#include <thread>

namespace waybill {

namespace {

constexpr milliseconds migration_retry_interval{200};

/// By their names.
struct migrated_topics {
  std::set<std::string> changed;
  std::set<std::string> still_compacted; ///< in a cluster that was ahead of this node
};

/// A directory without a record of its version was restored, or written by release 0.1.0.
bool needs_migration(const store& data) {
  if (const auto stored = stored_cluster_version(data))
    return stored->version < cluster_version_0_3;
  const auto format = static_cast<std::uint32_t>(data.format_version());
  return format == 1 ? !data.recovered().empty() : version_for_format(format) < cluster_version_0_3;
}

/// The node would take a user's topic with such a name for one of its own.
result<void> check_name(const std::string& name, const topic_record& topic) {
  if (topic.deleted || topic.deletion || (name != transactions_topic && !is_trash_topic_name(name)))
    return {};
  return failure{ec::not_allowed, "the name of topic " + name +
                                      " is reserved now: start the earlier release again, and copy "
                                      "the topic to another name and delete it"};
}

/// Migrates ZooKeeper's records. Several nodes may do so at once.
class cluster_migration {
public:
  cluster_migration(caf::actor_system& system, const context_ptr& node,
                    const zookeeper_options& options)
      : self_{system}, node_{*node}, coordinator_{
                                         spawn_zookeeper_coordinator(system, node, options)} {}
  ~cluster_migration() {
    self_->send_exit(coordinator_, caf::exit_reason::user_shutdown);
    self_->wait_for(coordinator_);
  }
  cluster_migration(const cluster_migration&) = delete;
  cluster_migration& operator=(const cluster_migration&) = delete;

  /// The record of a node that was killed stays until its session ends.
  result<void> run(migrated_topics& topics) {
    const auto deadline = now_of(*self_.ptr()).steady + 2 * node_.cluster.session_timeout;
    auto outcome = attempt(topics);
    for (; !outcome && now_of(*self_.ptr()).steady < deadline; outcome = attempt(topics))
      std::this_thread::sleep_for(migration_retry_interval);
    if (!outcome && outcome.error().code == ec::timed_out)
      return failure{ec::timed_out, "ZooKeeper does not answer, and its records come first: check "
                                    "it and coordinator.servers, then start this node again"};
    return outcome;
  }

private:
  /// The version is read after the topics and written after them, so no change is undone that
  /// somebody has made since another node's migration.
  result<void> attempt(migrated_topics& topics) {
    const auto listed = ask<versioned_list>(atom::list_v, std::string{topic_prefix});
    if (!listed)
      return listed.error();
    const auto stored = ask<versioned_record>(atom::get_v, std::string{version_key});
    const auto cluster = stored ? parse_version_record(stored->value) : stored.error();
    if (!cluster)
      return cluster.error();
    if (cluster->version >= cluster_version_0_3) {
      for (const auto& [key, each] : *listed)
        if (migrated_topic(each.value))
          topics.still_compacted.insert(key.substr(topic_prefix.size()));
      return {};
    }
    if (auto stopped = check_stopped(); !stopped)
      return stopped;
    for (const auto& [key, each] : *listed)
      if (const auto topic = parse_topic_record(each.value))
        if (auto checked = check_name(key.substr(topic_prefix.size()), *topic); !checked)
          return checked;
    for (const auto& [key, each] : *listed)
      if (const auto text = migrated_topic(each.value)) {
        if (auto written = put(key, each, *text); !written)
          return written;
        topics.changed.insert(key.substr(topic_prefix.size()));
      }
    return put(std::string{version_key}, *stored, to_text(version_record{cluster_version_0_3}));
  }

  result<void> check_stopped() {
    const auto nodes = ask<versioned_list>(atom::list_v, std::string{node_prefix});
    if (!nodes)
      return nodes.error();
    for (const auto& [key, each] : *nodes)
      if (const auto other = parse_node_record(each.value);
          other && other->protocol < cluster_version_0_3 && key != node_key(node_.node))
        return cluster_too_old("node " + key.substr(node_prefix.size()) + " runs at",
                               other->protocol);
    return {};
  }

  result<void> put(const std::string& key, const versioned_record& over, const std::string& text) {
    const auto after = ask<versioned_record>(atom::put_v, key, over.version, text);
    if (!after)
      return after.error();
    if (after->value != text)
      return failure{ec::overloaded, "ZooKeeper's record " + key + " keeps changing: stop all " +
                                         "other nodes, and start this one again"};
    return {};
  }

  template <class Answer, class... Words>
  result<Answer> ask(const Words&... words) {
    result<Answer> outcome = failure{};
    self_->request(coordinator_, node_.bounds.storage.request_timeout, words...)
        .receive([&outcome](Answer& answer) { outcome = std::move(answer); },
                 [&outcome](const caf::error& why) { outcome = to_failure(why); });
    return outcome;
  }

  caf::scoped_actor self_;
  const node_context& node_;
  const coordinator_actor coordinator_;
};

/// The lines of the store that change. Their bytes: docs/internals/format.md.
result<record_list> migrated_lines(const store& data, migrated_topics& topics) {
  const auto lines = data.records("");
  if (!lines)
    return lines.error();
  const auto single_node = std::string{metadata::replica::single_node_prefix}.append(topic_prefix);
  const std::string replica{metadata::row{}.store_prefix};
  record_list changes;
  for (const auto& [key, line] : *lines) {
    const auto head = line.substr(0, line.find('\n') + 1), rest = line.substr(head.size());
    if (key.starts_with(single_node)) {
      if (const auto text = migrated_topic(rest)) {
        changes.emplace_back(key, head + *text);
        topics.changed.insert(key.substr(single_node.size()));
      }
    } else if (key.starts_with(replica + std::string{topic_prefix})) {
      const auto quoted = nlohmann::json::parse(rest, nullptr, false);
      const auto marked = quoted.is_string() ? quoted.get<std::string>() : std::string{};
      auto next = marked.substr(0, marked.find(' ') + 1); // the marker's number
      if (const auto text = migrated_topic(marked.substr(next.size())))
        changes.emplace_back(key, head + nlohmann::json(next.append(*text)).dump());
    } else if (key == replica + std::string{version_key}) {
      changes.emplace_back(key, ""); // the metadata replica then takes the node's own version
    } else if (auto known =
                   key.starts_with(known_topic_prefix) ? parse_known_topic(line) : failure{};
               known && migrate_topic(known->record)) {
      changes.emplace_back(key, to_text(*known));
      topics.changed.insert(known->name);
    }
  }
  // A restored directory stays without one: that is how a node knows it.
  if (stored_cluster_version(data) || data.format_version() < oldest_restored_format)
    changes.push_back(cluster_version_line({cluster_version_0_3}));
  return changes;
}

result<void> migrate_records(caf::actor_system& system, const context_ptr& node,
                             const std::optional<zookeeper_options>& zookeeper,
                             migrated_topics& topics) {
  if (!zookeeper || !has_served_in_cluster(*node->data))
    for (const auto& [id, known] : known_topics(*node->data))
      if (auto checked = check_name(known.name, known.record); !checked)
        return checked;
  if (zookeeper)
    if (auto migrated = cluster_migration{system, node, *zookeeper}.run(topics); !migrated)
      return migrated;
  auto lines = migrated_lines(*node->data, topics);
  if (!lines)
    return lines.error();
  return lines->empty() ? result<void>{} : node->data->write({{}, *std::move(lines), {}});
}

} // namespace

result<void> migrate_data(caf::actor_system& system, const context_ptr& node,
                          const std::optional<zookeeper_options>& zookeeper,
                          const std::function<void(const std::string&)>& warn) {
  const auto format = static_cast<int>(format_for_version(cluster_version_0_3));
  if (!needs_migration(*node->data))
    return node->data->raise_format_to(format); // a migration may have been interrupted before this
  warn("the data directory " + node->label.data_dir + " is from an earlier release: migrating it" +
       (zookeeper ? ", after ZooKeeper's records" : ""));
  migrated_topics topics;
  auto outcome = migrate_records(system, node, zookeeper, topics);
  for (const auto& each : topics.changed)
    if (!topics.still_compacted.contains(each))
      warn(topic_migration_text(each));
  if (outcome)
    outcome = node->data->raise_format_to(format);
  if (!outcome)
    return failure{outcome.error().code, "the data directory " + node->label.data_dir +
                                             " keeps its format, because it cannot be migrated: " +
                                             outcome.error().detail};
  warn("the data directory " + node->label.data_dir +
       " was migrated to cluster version 11, which needs release 0.3.0 or later; complete the "
       "upgrade with `waybill cluster finalize`");
  return {};
}

} // namespace waybill
