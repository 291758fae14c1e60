// Follows the record of the cluster's version. Finalizing takes two writes: the first asks every
// node to raise its directory's format, and the second, once all have announced it, raises the
// version. After a crash between them the new features are still off, and the request is repeated.
#include "actors/node/version_keeper.hpp"

#include "actors/limit_gauge.hpp"
#include "actors/metadata/node_states.hpp"
#include "actors/partition/actor_hosts.hpp"
#include "actors/rules/replication/upgrade.hpp"

#include <algorithm>

namespace waybill {

namespace {

/// In the node's store: the version record as this node last knew it.
constexpr const char* own_version_key = "cluster-version";
/// Every record in the store begins with a line like this.
constexpr std::string_view own_version_head = "1\n";
constexpr milliseconds version_check_interval{1'000};

result<version_record> parse_own_version(const std::string& text) {
  return parse_version_record(text.substr(text.find('\n') + 1));
}

std::uint32_t supported_version(const version_record& record) {
  return std::clamp(record.version, oldest_cluster_version, newest_cluster_version);
}

class version_keeper {
public:
  static inline const char* name = "version-keeper";

  version_keeper(version_keeper_actor::pointer self, context_ptr node)
      : self_{self}, node_{std::move(node)},
        unfinished_(alarms_of(*self), "upgrade-unfinished", "", alarm_level::notice) {
    if (const auto stored = node_->data->record(own_version_key); stored && *stored)
      saved_ = **stored;
    const auto own = parse_own_version(saved_);
    upgraded_ = own && own->upgraded != wall_time{} ? own->upgraded : node_->started;
    is_assumed_ = own && own->is_assumed;
    for (const auto prefix : {cluster_prefix, node_prefix, metadata::member_prefix})
      self->send(metadata_, atom::follow_v, caf::actor_cast<record_follower_actor>(self),
                 std::string{prefix});
  }

  void tick() {
    self_->delayed_send(self_, version_check_interval, atom::tick_v);
    step();
  }

  void changed(const std::string& prefix, const versioned_list& records) {
    if (prefix == node_prefix)
      take_nodes(records);
    else if (prefix == metadata::member_prefix)
      states_.take(records);
    else if (prefix == topic_prefix)
      has_topic_ = has_topic_ || !records.empty();
    else if (const auto found =
                 std::ranges::find(records, version_key, &versioned_list::value_type::first);
             found != records.end())
      record_ = found->second;
    else if (!record_)
      record_.emplace();
    step();
  }

  void check(const answer_to<void>& answer) {
    if (has_newest_version())
      return answer({});
    survey([answer](const result<node_names>& found) {
      answer(found ? result<void>{} : found.error());
    });
  }

  void finalize(const answer_to<void>& answer) {
    if (has_newest_version())
      return answer({});
    survey([this, answer](const result<node_names>& found) {
      if (!found)
        return answer(found.error());
      requests_.push_back({answer, *found, now_of(*self_).steady + timeout()});
      step();
    });
  }

private:
  using node_names = std::set<std::string>;
  struct finalize_request {
    answer_to<void> answer;
    node_names with_replicas;
    milliseconds deadline;
  };

  [[nodiscard]] bool has_newest_version() const {
    return node_->has_version(newest_cluster_version);
  }
  [[nodiscard]] milliseconds timeout() const { return node_->bounds.storage.request_timeout; }

  void take_nodes(const versioned_list& records) {
    if (!running_)
      running_.emplace();
    for (const auto& [key, stored] : records)
      if (const auto record = parse_node_record(stored.value))
        (*running_)[key.substr(node_prefix.size())] = versions_of(*record);
      else
        running_->erase(key.substr(node_prefix.size()));
  }

  /// This node's own record may be late, and a single node has none.
  [[nodiscard]] versions_by_node running() const {
    auto all = running_.value_or(versions_by_node{});
    all[node_->node] = versions_of(with_versions({}, *node_));
    return all;
  }

  /// Answers with the nodes that have replicas.
  void list_replicas(const answer_to<node_names>& answer) {
    if (!node_->cluster.is_clustered)
      return answer(node_names{});
    if (!running_ || !node_->coordinator_up)
      return answer(failure{ec::overloaded, "ZooKeeper cannot be reached; try again"});
    when_answered<versioned_list>(
        self_->request(metadata_, timeout(), atom::list_v, std::string{"partitions/"}),
        [this, answer](const result<versioned_list>& listed) {
          if (!listed)
            return answer(listed.error());
          node_names nodes;
          for (const auto& [key, stored] : *listed)
            if (const auto record = parse_partition_record(stored.value))
              nodes.insert(record->replicas.begin(), record->replicas.end());
          std::erase_if(nodes,
                        [this](const std::string& each) { return states_.is_removed(each); });
          answer(nodes);
        });
  }

  /// Answers with the nodes that have replicas, or with what stops the upgrade.
  void survey(const answer_to<node_names>& answer) {
    list_replicas([this, answer](const result<node_names>& found) {
      const auto obstacle = found ? finalize_obstacle(running(), *found) : std::nullopt;
      answer(obstacle ? result<node_names>{*obstacle} : found);
    });
  }

  void step() {
    const auto record = record_ ? parse_version_record(record_->value) : failure{};
    if (record && running_) {
      if (const auto why = why_too_old(*record))
        return self_->quit(to_error(*why));
      follow(*record);
      if (node_->is_bootstrapping)
        decide_if_new();
    }
    answer_requests();
    save();
    check_unfinished();
    if (record && running_)
      write(*record);
  }

  /// Only a node that began with a new directory can meet such a cluster: others have migrated it.
  [[nodiscard]] std::optional<failure> why_too_old(const version_record& record) const {
    const auto version = record_->version != 0 ? record.version : initial_version(running());
    if (!node_->cluster.is_clustered || version >= oldest_cluster_version)
      return std::nullopt;
    auto why = cluster_too_old("this node has no data to migrate, but the cluster has", version);
    why.detail += ". Empty this node's directory again before it runs an earlier release";
    return why;
  }

  /// Whether a node with older data has come to a cluster that was taken for a new one.
  [[nodiscard]] bool is_refuted(const version_record& record) const {
    return record.is_assumed && initial_version(running()) < record.version;
  }

  /// The format comes first: nothing new is stored in a directory that the old release would open.
  void follow(const version_record& record) {
    if (is_refuted(record))
      return;
    const auto version = supported_version(record);
    raise_format_for(version);
    if (format_ && (!node_->has_version(version) || is_assumed_ ||
                    (node_->is_bootstrapping && record_->version != 0))) {
      node_->cluster_version = version;
      node_->is_bootstrapping = false;
      is_assumed_ = record.is_assumed;
    }
    if (record.is_assumed && !std::exchange(follows_topics_, true))
      self_->send(metadata_, atom::follow_v, caf::actor_cast<record_follower_actor>(self_),
                  std::string{topic_prefix});
    if (record.target > version)
      raise_format_for(record.target);
  }

  void raise_format_for(std::uint32_t version) {
    format_ = node_->data->raise_format_to(static_cast<int>(format_for_version(version)));
  }

  /// A node decides this once: later, an emptied coordinator would make an old cluster look new.
  void decide_if_new() {
    if (initial_version_ || std::exchange(is_surveying_, true))
      return;
    list_replicas([this](const result<node_names>& found) {
      is_surveying_ = false;
      auto age = found && running_ ? age_of_cluster(running(), *found) : cluster_age::unknown;
      if (found && age == cluster_age::unknown && node_->cluster.is_single_node)
        age = cluster_age::created;
      if (age == cluster_age::created && record_ && record_->version != 0)
        age = cluster_age::existing;
      if (age == cluster_age::unknown)
        return;
      if (age == cluster_age::created)
        initial_version_ = initial_version(running());
      else
        node_->is_bootstrapping = false;
      step();
    });
  }

  void answer_requests() {
    std::erase_if(requests_, [this](const finalize_request& request) {
      if (has_newest_version())
        request.answer({});
      else if (const auto why = why_given_up(request))
        request.answer(*why);
      else
        return false;
      return true;
    });
  }

  [[nodiscard]] std::optional<failure> why_given_up(const finalize_request& request) const {
    if (!format_)
      return format_.error();
    if (auto obstacle = finalize_obstacle(running(), request.with_replicas))
      return obstacle;
    if (now_of(*self_).steady < request.deadline)
      return std::nullopt;
    const auto late = nodes_that_can_go_back(running());
    return failure{ec::timed_out, late.empty()
                                      ? "ZooKeeper has not stored the new version; try again"
                                      : "node " + late.front() +
                                            " has not upgraded its data directory's format: check "
                                            "its log and its free space, then try again"};
  }

  void check_unfinished() {
    const bool is_overdue = !has_newest_version() && !node_->is_bootstrapping &&
                            now_of(*self_).wall - upgraded_ >= node_->cluster.upgrade_alarm_after;
    if (is_overdue && !unfinished_.is_raised())
      unfinished_.raise("this node runs release " + node_->label.version +
                        ", but the cluster still has version " +
                        std::to_string(node_->cluster_version) + ", so the new features are off");
    else if (has_newest_version() && unfinished_.is_raised())
      unfinished_.take_back("the upgrade is finalized");
  }

  [[nodiscard]] bool has_room() const { return node_->data->has_room_for_records(0); }

  void save() {
    const version_record own{.version = node_->cluster_version,
                             .upgraded = has_newest_version() ? wall_time{} : upgraded_,
                             .is_assumed = is_assumed_};
    const auto line = cluster_version_line(own);
    if (node_->is_bootstrapping || saved_ == line.second || !has_room())
      return;
    saved_ = line.second;
    caf::anon_send(find_role<storage_writer_actor>(self_->system(), role::storage_writer),
                   atom::record_v, record_list{line});
  }

  void write(const version_record& record) {
    auto wanted = record;
    if (is_refuted(record))
      wanted = {.version = initial_version(running())};
    else if (record.is_assumed)
      wanted.is_assumed = !has_topic_; // from then on the directories hold what needs this version
    else if (node_->is_bootstrapping && initial_version_ && record_->version == 0)
      wanted = {.version = *initial_version_, .is_assumed = *initial_version_ > record.version};
    else if (!node_->cluster.is_clustered) // its directory may say more
      wanted.version = std::max(wanted.version, node_->cluster_version.load());
    if (!requests_.empty()) {
      auto& raised = nodes_that_can_go_back(running()).empty() ? wanted.version : wanted.target;
      raised = std::max(raised, newest_cluster_version);
      wanted.is_assumed = false;
    }
    if (wanted == record || is_writing_ || (!node_->cluster.is_clustered && !has_room()))
      return;
    is_writing_ = true;
    when_answered<versioned_record>( // the result also comes as a change
        self_->request(metadata_, timeout(), atom::put_v, std::string{version_key},
                       record_->version, to_text(wanted)),
        [this](const result<versioned_record>&) { is_writing_ = false; });
  }

  const version_keeper_actor::pointer self_;
  const context_ptr node_;
  standing_alarm unfinished_;
  wall_time upgraded_; ///< when this node first ran this release
  const coordinator_actor metadata_ = find_role<coordinator_actor>(self_->system(), role::metadata);
  node_states states_;
  bool is_assumed_ = false; ///< the version that this node runs at
  bool follows_topics_ = false, has_topic_ = false;
  std::optional<versioned_record> record_;  ///< none: not read yet
  std::optional<versions_by_node> running_; ///< likewise
  std::string saved_;                       ///< in the node's store
  result<void> format_;                     ///< of the last attempt to raise it
  std::vector<finalize_request> requests_;
  std::optional<std::uint32_t> initial_version_; ///< none: the cluster is not known to be new
  bool is_surveying_ = false;
  bool is_writing_ = false;
};

version_keeper_actor::behavior_type
keep_version(version_keeper_actor::stateful_pointer<state_holder<version_keeper>> self,
             context_ptr node) {
  auto& keeper = self->state.held.emplace(self, std::move(node));
  keeper.tick();
  return {
      [&keeper](atom::changed, const std::string& prefix, const versioned_list& records) {
        keeper.changed(prefix, records);
      },
      [](atom::session, coordinator_session) {},
      [self, &keeper](atom::verify) {
        return answer_later<void>(self, [&](const auto& answer) { keeper.check(answer); });
      },
      [self, &keeper](atom::finalize) {
        return answer_later<void>(self, [&](const auto& answer) { keeper.finalize(answer); });
      },
      [&keeper](atom::tick) { keeper.tick(); },
  };
}

} // namespace

std::optional<version_record> stored_cluster_version(const store& data) {
  const auto stored = data.record(own_version_key);
  const auto record = stored && *stored ? parse_own_version(**stored) : failure{};
  return record ? std::optional{*record} : std::nullopt;
}

record_list::value_type cluster_version_line(const version_record& own) {
  return {own_version_key, std::string{own_version_head} + to_text(own)};
}

result<void> load_cluster_version(node_context& node) {
  const auto stored = node.data->record(own_version_key);
  if (!stored)
    return stored.error();
  const auto record = parse_own_version(stored->value_or(""));
  if (!record)
    return record.error();
  // A single node is its own cluster. Under an Env of its own its format never changes.
  const auto format = static_cast<std::uint32_t>(node.data->format_version());
  const auto of_format =
      format == 1 && *stored ? oldest_cluster_version : version_for_format(format);
  const auto of_record = supported_version(*record);
  node.cluster_version = node.cluster.is_clustered ? of_record : std::max(of_record, of_format);
  node.is_bootstrapping = node.cluster.is_clustered && !*stored;
  return {};
}

version_keeper_actor spawn_version_keeper(caf::actor_system& system, context_ptr node) {
  return system.spawn<caf::detached>(keep_version, std::move(node));
}

} // namespace waybill
