// The calls of backups and standbys. Logs are read at their leaders. The catalog and the notes are
// at the coordinator.
#include "actors/admin/exchange.hpp"
#include "actors/partition/actor_hosts.hpp"
#include "actors/rules/backup/backup_notes.hpp"
#include "actors/rules/backup/catalog.hpp"
#include "net/model/backups.hpp"
#include "storage/model/entries_codec.hpp"
#include "storage/model/records_codec.hpp"

namespace waybill {

namespace {

coordinator_actor metadata_of(const admin_exchange& exchange) {
  return find_role<coordinator_actor>(exchange.session().self->system(), role::metadata);
}

void with_records(const admin_exchange& exchange, std::string_view prefix,
                  std::function<void(const versioned_list&)> then) {
  exchange.await<versioned_list>(
      exchange.request(metadata_of(exchange), atom::list_v, std::string{prefix}), std::move(then));
}

/// An older command would drop what it does not know, without a word.
bool is_too_old(const admin_exchange& exchange, std::uint32_t understands) {
  return understands < cluster_version_0_4 && exchange.node().has_version(cluster_version_0_4);
}

failure caller_too_old() {
  return {ec::version_unsupported,
          "this `waybill` is too old to back up or follow a cluster of version " +
              std::to_string(cluster_version_0_4) +
              ": use the command of release 0.4.0 or later, which continues in the same directory"};
}

// ---- Logs ---------------------------------------------------------------------------------------

/// A backup must not take a lost topic for a deleted one.
void prove_deleted(const admin_exchange& exchange, const partition_ref& partition) {
  exchange.await<versioned_record>(
      exchange.request(metadata_of(exchange), atom::get_v, deleted_key(partition.id.topic)),
      [exchange, name = partition.topic](const versioned_record& evidence) {
        if (evidence.version != 0)
          exchange.refuse({ec::unknown_topic, "the topic \"" + name + "\" was deleted"});
        else
          exchange.refuse({ec::not_found, "this node does not know the topic, and nothing says "
                                          "that it was deleted"});
      });
}

void with_exact_leader(const admin_exchange& exchange, const partition_ref& partition,
                       const admin_exchange::leader_handler& then) {
  const auto check_name = [exchange, partition, then](const topic_view& named) {
    exchange.with_leader(named, partition.id.number, [&](const partition_leader_actor& leader) {
      if (named.id == partition.id.topic)
        then(leader);
      else
        exchange.refuse({ec::overloaded, "the topic is being changed; repeat"});
    });
  };
  when_answered<topic_ptr>(exchange.request(exchange.session().partitions(), atom::resolve_v,
                                            exact_topic{partition.id.topic}),
                           [exchange, partition, check_name](const result<topic_ptr>& topic) {
                             if (topic)
                               exchange.with_topic((*topic)->name, check_name);
                             else if (topic.error().code == ec::unknown_topic ||
                                      topic.error().code == ec::partition_offline)
                               prove_deleted(exchange, partition);
                             else
                               exchange.refuse(topic.error());
                           });
}

/// A leader may hear of the cluster's new version before this node does.
bool has_format_5(const log_slice& slice) {
  const auto entries = decode_entries_in_place(slice.entries, slice.count);
  return entries && std::ranges::any_of(*entries, [](const entry& e) { return needs_format_5(e); });
}

void serve(const model::read_log_request& request, const admin_reply<log_slice>& reply) {
  if (is_too_old(reply, request.understands))
    return reply.refuse(caller_too_old());
  with_exact_leader(reply, request.partition,
                    [&request, reply](const partition_leader_actor& leader) {
                      reply.await<log_slice>(reply.request(leader, atom::replay_v, request.after),
                                             [&request, reply](const log_slice& found) {
                                               if (request.understands < cluster_version_0_4 &&
                                                   has_format_5(found))
                                                 return reply.refuse(caller_too_old());
                                               reply.send(found, found.entries.size());
                                             });
                    });
}

void serve(const model::read_state_request& request, const admin_reply<state_slice>& reply) {
  if (is_too_old(reply, request.understands))
    return reply.refuse(caller_too_old());
  with_exact_leader(reply, request.partition,
                    [&request, reply](const partition_leader_actor& leader) {
                      reply.await<state_slice>(
                          reply.request(leader, atom::checkpoint_v, request.read),
                          [reply](const state_slice& found) {
                            reply.send(found, found.checkpoint.size() + found.letters.size());
                          });
                    });
}

// ---- The catalog --------------------------------------------------------------------------------

using catalog_reply = admin_reply<shared_bytes>;

/// Adds the records under the prefixes from `next` on.
void read_catalog_records(const catalog_reply& reply,
                          const std::shared_ptr<catalog_records>& catalog, std::size_t next) {
  if (next < catalog_prefixes.size())
    return with_records(reply, catalog_prefixes[next],
                        [reply, catalog, next](const versioned_list& records) {
                          for (const auto& [key, record] : records)
                            catalog->emplace(key, record.value);
                          read_catalog_records(reply, catalog, next + 1);
                        });
  auto bytes = encode_catalog(*catalog);
  if (bytes.size() > catalog_bytes_max)
    return reply.refuse({ec::limit_reached,
                         "topics, users and AMQP definitions take " + std::to_string(bytes.size()) +
                             " bytes, and a backup holds " + std::to_string(catalog_bytes_max)});
  reply.send(shared_bytes{std::move(bytes)});
}

void read_epochs(const catalog_reply& reply) {
  with_records(reply, recorded_epochs_prefix, [reply](const versioned_list& records) {
    const auto catalog = std::make_shared<catalog_records>();
    for (const auto& [key, stored] : records)
      if (const auto record = parse_partition_record(stored.value))
        catalog->emplace(key, std::to_string(record->current.value));
    read_catalog_records(reply, catalog, 0);
  });
}

/// The flush makes a ZooKeeper server that lags catch up first.
void flush_and_read(const catalog_reply& reply) {
  reply.await<done>(
      reply.request(metadata_of(reply), atom::flush_v, std::string{recorded_epochs_prefix}),
      [reply](done /*flushed*/) {
        if (reply.node().cluster.is_clustered)
          read_epochs(reply);
        else
          read_catalog_records(reply, std::make_shared<catalog_records>(), 0);
      });
}

call_terms terms(const model::read_catalog_request& /*request*/, const admin_caller& /*caller*/) {
  return {.needs = {{need::kind::backup}}, .use = logged_use::backup};
}

/// A client takes `unreachable` as the advice to try another node.
void serve(const model::read_catalog_request& request, const catalog_reply& reply) {
  if (is_too_old(reply, request.understands))
    return reply.refuse(caller_too_old());
  if (reply.node().coordinator_up)
    return flush_and_read(reply);
  when_answered<node_list>(
      reply.request(reply.session().partitions(), atom::nodes_v),
      [reply](const result<node_list>& all) {
        if (!all || all->size() == 1 || std::ranges::count(*all, true, &node_view::reachable) > 1)
          return flush_and_read(reply);
        reply.refuse({ec::unreachable, "node " + reply.node().node +
                                           " can reach neither ZooKeeper nor any other node"});
      });
}

// ---- Notes --------------------------------------------------------------------------------------

void serve(const model::list_backups_request& /*request*/,
           const reply_to<model::list_backups_request>& reply) {
  with_records(reply, backup_prefix, [reply](const versioned_list& records) {
    std::vector<backup_status> all;
    for (const auto& [key, record] : records)
      if (auto status = parse_backup_record(record.value)) {
        status->is_late = !why_late(*status, now_of(*reply.session().self).wall).empty();
        all.push_back(*std::move(status));
      }
    reply.send(std::move(all));
  });
}

/// The next text of the record; empty: it is removed.
result<std::string> next_backup_record(const admin_exchange& exchange, const backup_note& note,
                                       const versioned_record& current, std::size_t count) {
  const auto& node = exchange.node();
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
  const auto next = with_note(before ? std::optional{*before} : std::nullopt, note,
                              now_of(*exchange.session().self).wall);
  return next ? result<std::string>{to_text(*next)} : next.error();
}

call_terms terms(const model::note_backup_request& request, const admin_caller& /*caller*/) {
  return {{{need::kind::backup}}, request.note.forget ? "backup forget " + request.note.name : ""};
}

void serve(const model::note_backup_request& request, const plain_reply& reply) {
  with_records(reply, backup_prefix, [&note = request.note, reply](const versioned_list& records) {
    const auto key = std::string{backup_prefix} + note.name;
    const auto found = std::ranges::find(records, key, &versioned_list::value_type::first);
    const auto current = found == records.end() ? versioned_record{} : found->second;
    const auto text = next_backup_record(reply, note, current, records.size());
    if (!text)
      return reply.refuse(text.error());
    reply.await<versioned_record>(
        reply.request(metadata_of(reply), atom::put_v, key, current.version, *text),
        [reply, text = *text](const versioned_record& written) {
          if (written.value == text)
            reply.send({});
          else
            reply.fail({ec::overloaded, "another process reports under the same name; give each "
                                        "its own --name"});
        });
  });
}

} // namespace

std::span<const call_row> backup_rows() {
  static constexpr std::array rows{
      row<model::read_log_request, on_cluster<need::kind::backup>, serve>,
      row<model::read_state_request, on_cluster<need::kind::backup>, serve>,
      row<model::read_catalog_request, terms, serve>,
      row<model::note_backup_request, terms, serve>,
      row<model::list_backups_request, on_cluster<need::kind::oversee>, serve>,
  };
  return rows;
}

} // namespace waybill
