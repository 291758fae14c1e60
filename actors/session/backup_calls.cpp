// Sends reads to a partition's leader; reads the catalog and keeps the notes at the coordinator.
#include "actors/session/backup_calls.hpp"

#include "actors/partition/actor_hosts.hpp"
#include "actors/rules/backup/backup_notes.hpp"
#include "actors/rules/backup/catalog.hpp"

namespace waybill {

namespace {

/// A copy of it goes with each request that is under way.
struct backup_handler {
  admin_calls& session;
  call_id call;

  template <class Answer>
  [[nodiscard]] answer_to<Answer> to_client() const {
    return [*this](const result<Answer>& answer) {
      session.answer(call, answer ? client_answer{*answer} : client_answer{answer.error()});
    };
  }

  [[nodiscard]] coordinator_actor coordinator() const {
    return find_role<coordinator_actor>(session.self->system(), role::metadata);
  }

  void with_records(std::string_view prefix,
                    const std::function<void(const versioned_list&)>& then) const {
    when_answered<versioned_list>(
        session.self->request(coordinator(), session.patience(), atom::list_v, std::string{prefix}),
        [*this, then](const result<versioned_list>& records) {
          if (records)
            then(*records);
          else
            session.answer(call, records.error());
        });
  }

  /// A backup must not take a lost topic for a deleted one.
  void prove_deleted(const partition_ref& partition) const {
    when_answered<versioned_record>(
        session.self->request(coordinator(), session.patience(), atom::get_v,
                              deleted_key(partition.id.topic)),
        [*this, name = partition.topic](const result<versioned_record>& evidence) {
          if (!evidence)
            return session.answer(call, evidence.error());
          session.answer(call,
                         evidence->version != 0
                             ? failure{ec::unknown_topic, "the topic \"" + name + "\" was deleted"}
                             : failure{ec::not_found,
                                       "this node does not know the topic, and nothing says "
                                       "that it was deleted"});
        });
  }

  void with_leader(const partition_ref& partition,
                   const std::function<void(const partition_leader_actor&)>& then) const {
    when_answered<topic_ptr>(
        session.self->request(session.partitions(), session.patience(), atom::resolve_v,
                              exact_topic{partition.id.topic}),
        [*this, partition, then](const result<topic_ptr>& topic) {
          if (!topic && (topic.error().code == ec::unknown_topic ||
                         topic.error().code == ec::partition_offline))
            return prove_deleted(partition);
          if (!topic)
            return session.answer(call, topic.error());
          session.with_leader(
              call, (*topic)->name, partition.id.number,
              [*this, partition, then](partition_id id, const partition_leader_actor& leader) {
                if (id == partition.id)
                  return then(leader);
                session.answer(call, failure{ec::overloaded, "the topic is being changed; repeat"});
              });
        });
  }

  void read_log(const backup_call& request) const {
    with_leader(request.partition, [*this, after = request.read.after](const auto& leader) {
      when_answered<log_slice>(
          session.self->request(leader, session.patience(), atom::replay_v, after),
          to_client<log_slice>());
    });
  }

  void read_state(const backup_call& request) const {
    with_leader(request.partition, [*this, read = request.read](const auto& leader) {
      when_answered<state_slice>(
          session.self->request(leader, session.patience(), atom::checkpoint_v, read),
          to_client<state_slice>());
    });
  }

  /// A client takes `unreachable` as the advice to try another node.
  void read_catalog() const {
    const auto& node = *session.args.node;
    if (node.coordinator_up)
      return flush_and_read();
    when_answered<node_list>(
        session.self->request(session.partitions(), session.patience(), atom::nodes_v),
        [*this, name = node.node](const result<node_list>& all) {
          if (!all || all->size() == 1 || std::ranges::count(*all, true, &node_view::reachable) > 1)
            return flush_and_read();
          session.answer(
              call, failure{ec::unreachable,
                            "node " + name + " can reach neither ZooKeeper nor any other node"});
        });
  }

  /// The flush makes a ZooKeeper server that lags catch up first.
  void flush_and_read() const {
    when_answered<void>(session.self->request(coordinator(), session.patience(), atom::flush_v,
                                              std::string{recorded_epochs_prefix}),
                        [*this](const result<void>& flushed) {
                          if (!flushed)
                            session.answer(call, flushed.error());
                          else if (session.args.node->cluster.is_clustered)
                            read_epochs();
                          else
                            read_records(std::make_shared<catalog_records>(), 0);
                        });
  }

  void read_epochs() const {
    with_records(recorded_epochs_prefix, [*this](const versioned_list& records) {
      const auto catalog = std::make_shared<catalog_records>();
      for (const auto& [key, stored] : records)
        if (const auto record = parse_partition_record(stored.value))
          catalog->emplace(key, std::to_string(record->current.value));
      read_records(catalog, 0);
    });
  }

  /// Adds the records under the prefixes from `next` on.
  void read_records(const std::shared_ptr<catalog_records>& catalog, std::size_t next) const {
    if (next < catalog_prefixes.size())
      return with_records(catalog_prefixes[next], [*this, catalog, next](const auto& records) {
        for (const auto& [key, record] : records)
          catalog->emplace(key, record.value);
        read_records(catalog, next + 1);
      });
    auto bytes = encode_catalog(*catalog);
    if (bytes.size() > catalog_bytes_max)
      return session.answer(
          call, failure{ec::limit_reached,
                        "topics, users and AMQP definitions take " + std::to_string(bytes.size()) +
                            " bytes, and a backup holds " + std::to_string(catalog_bytes_max)});
    session.answer(call, shared_bytes{std::move(bytes)});
  }

  void list() const {
    with_records(backup_prefix, [*this](const versioned_list& records) {
      std::vector<backup_status> all;
      for (const auto& [key, record] : records)
        if (auto status = parse_backup_record(record.value)) {
          status->is_late = !why_late(*status, now_of(*session.self).wall).empty();
          all.push_back(*std::move(status));
        }
      session.answer(call, std::move(all));
    });
  }

  /// The next text of the record; empty: it is removed.
  [[nodiscard]] result<std::string>
  next_record(const backup_note& note, const versioned_record& current, std::size_t count) const {
    const auto& node = *session.args.node;
    if (note.forget && current.version == 0)
      return failure{ec::not_found, "no backup or standby has that name; `waybill backup list` "
                                    "shows their names"};
    if (current.version == 0 && count >= noted_backups_max)
      return failure{ec::limit_reached, "the cluster knows " + std::to_string(count) +
                                            " backups and standbys, which is the limit; remove "
                                            "retired ones with `waybill backup forget`"};
    // A single node keeps the record in its own store, where one that does not fit stops the node.
    if (!node.cluster.is_clustered && !node.data->has_room_for_records(0))
      return failure{ec::limit_reached, "the node's disk is too full to record the backup"};
    if (note.forget)
      return std::string{};
    const auto before = parse_backup_record(current.value);
    const auto next =
        with_note(before ? std::optional{*before} : std::nullopt, note, now_of(*session.self).wall);
    return next ? result<std::string>{to_text(*next)} : next.error();
  }

  void note(const backup_note& note) const {
    with_records(backup_prefix, [*this, note](const versioned_list& records) {
      const auto key = std::string{backup_prefix} + note.name;
      const auto found = std::ranges::find(records, key, &versioned_list::value_type::first);
      const auto current = found == records.end() ? versioned_record{} : found->second;
      const auto text = next_record(note, current, records.size());
      if (!text)
        return session.answer(call, text.error());
      when_answered<versioned_record>(
          session.self->request(coordinator(), session.patience(), atom::put_v, key,
                                current.version, *text),
          [*this, text = *text](const result<versioned_record>& written) {
            if (!written)
              session.answer(call, written.error());
            else if (written->value != text)
              session.answer(call, failure{ec::overloaded, "another process reports under the "
                                                           "same name; give each its own --name"});
            else
              session.answer(call, done{});
          });
    });
  }
};

} // namespace

void serve_backup_call(admin_calls& session, call_id call, const backup_call& request) {
  const backup_handler handler{session, call};
  if (request.what != backup_call::kind::list &&
      !session.args.node->has_version(cluster_version_0_2))
    return session.answer(call, needs_version(cluster_version_0_2, "a backup or a standby"));
  switch (request.what) {
  case backup_call::kind::read_log:
    return handler.read_log(request);
  case backup_call::kind::read_state:
    return handler.read_state(request);
  case backup_call::kind::read_catalog:
    return handler.read_catalog();
  case backup_call::kind::note:
    return handler.note(request.note);
  case backup_call::kind::list:
    return handler.list();
  }
}

} // namespace waybill
