// Writes each metric of a node, with its name and help text.
#include "actors/figures/metrics_page.hpp"

#include "actors/figures/edge_counters.hpp"
#include "actors/figures/figures_board.hpp"
#include "actors/figures/gateway_metrics.hpp"
#include "actors/figures/topic_sums.hpp"
#include "storage/model/memory_pool.hpp"

#include <algorithm>

namespace waybill {

namespace {

class page {
  using enum metric_kind;

public:
  page(const figures_board& board, const metrics_frame& frame, text_form form)
      : board_{board}, frame_{frame}, now_{board.view()},
        sums_{sum_up(now_, frame.bounds.http.metrics_topics_max, frame.extents)}, to_{form,
                                                                                      frame.bytes} {
  }

  std::string write() && {
    process();
    alarms();
    topics();
    transactions();
    compaction();
    oldest(sums_.history, "waybill_history_oldest_timestamp_seconds",
           "Publish time of the oldest settled message that a seek can reach");
    durations();
    deliveries();
    groups();
    dead_letters();
    partitions();
    peers();
    disk();
    books();
    backups();
    edges();
    clients();
    add_gateway_metrics(to_, board_);
    add_client_names(to_, board_,
                     {now_.partitions.data(), sums_.left_out ? 0 : now_.partitions.size()});
    memory();
    limits_used();
    http();
    return std::move(to_).finish();
  }

private:
  /// One value of each row.
  template <class Figures, class Value>
  void each(const std::vector<labelled<Figures>>& rows, std::string_view name, metric_kind kind,
            std::string_view help, Value value) {
    to_.begin(name, kind, help);
    for (const auto& row : rows)
      to_.add(row.labels, value(row.figures));
  }

  template <class Figures>
  void oldest(const std::vector<labelled<Figures>>& rows, std::string_view name, const char* of) {
    to_.begin(name, metric_kind::gauge, std::string{of} + "; absent if there is none.");
    for (const auto& row : rows)
      if (row.figures.oldest != wall_time{})
        to_.add(row.labels, since_1970(row.figures.oldest));
  }

  void process() {
    const auto& used = frame_.used;
    to_.begin("waybill_build_info", gauge, "The version of the node; always 1.");
    to_.add(label("version", frame_.version), std::uint64_t{1});
    to_.one("process_cpu_seconds", counter, "CPU time used by the node.",
            used.cpu_user + used.cpu_system);
    to_.one("process_resident_memory_bytes", gauge, "Resident memory of the node.",
            used.memory_bytes);
    to_.one("process_start_time_seconds", gauge, "Start time of the node, in seconds since 1970.",
            since_1970(board_.started));
    to_.one("process_open_fds", gauge, "Open file descriptors: files and connections.",
            used.open_files);
    to_.one("process_max_fds", gauge, "Maximum number of open file descriptors.",
            used.open_files_max);
  }

  void alarms() {
    to_.begin("waybill_alarms", gauge, "Active alarms; waybill alarms describes them.");
    for (const auto& [kind, count] : now_.alarms)
      to_.add(label("name", kind.first) + ',' + label("level", to_string(kind.second)), count);
  }

  void topics() {
    const auto& rows = sums_.topics;
    each(rows, "waybill_messages_confirmed", counter, "Messages committed.",
         [](const auto& t) { return t.messages; });
    each(rows, "waybill_confirmed_bytes", counter, "Size of the committed messages, as stored.",
         [](const auto& t) { return t.bytes; });
    each(rows, "waybill_batches_confirmed", counter, "Batches committed.",
         [](const auto& t) { return t.batches; });
    each(rows, "waybill_batches_repeated", counter,
         "Duplicate batches that were recognised and not stored again.",
         [](const auto& t) { return t.repeated; });
    each(sums_.stored, "waybill_topic_stored_messages", gauge,
         "Messages in the logs of the partitions led here.",
         [](const auto& s) { return s.messages; });
    each(sums_.stored, "waybill_topic_stored_bytes", gauge,
         "Size of those messages in one replica; an estimate once some are deleted.",
         [](const auto& s) { return s.bytes; });
    to_.one("waybill_metrics_left_out", gauge,
            "Topics without their own series, because this node leads more than "
            "http.metrics-topics-max.",
            sums_.left_out);
  }

  void transactions() {
    const auto& rows = sums_.topics;
    each(rows, "waybill_transactions_prepared", counter, "Transactional messages prepared.",
         [](const auto& t) { return t.prepared; });
    to_.begin("waybill_transactions_decided", counter,
              "Prepared messages that were committed, rolled back, or expired by retention.");
    for (const auto& [labels, t] : rows) {
      to_.add(labels, R"(outcome="committed")", t.committed);
      to_.add(labels, R"(outcome="rolled_back")", t.rolled_back);
      to_.add(labels, R"(outcome="expired")", t.expired);
    }
    each(rows, "waybill_transaction_conflicts", counter,
         "Commits that were refused because the message was rolled back.",
         [](const auto& t) { return t.conflicts; });
    each(sums_.undecided, "waybill_transactions_undecided", gauge,
         "Prepared messages that wait for a decision.", [](const auto& u) { return u.messages; });
    each(sums_.undecided, "waybill_transactions_held", gauge,
         "Acks and positions that wait for the commit of a transaction.",
         [](const auto& u) { return u.held; });
    oldest(sums_.undecided, "waybill_transactions_oldest_timestamp_seconds",
           "Prepare time of the oldest undecided message");
  }

  void compaction() {
    each(sums_.compaction, "waybill_compaction_carried_messages", gauge,
         "Messages that remain in the compacted part of the log.",
         [](const auto& c) { return c.carried; });
    each(sums_.compaction, "waybill_compaction_carried_bytes", gauge,
         "Stored size of the compacted part of the log.", [](const auto& c) { return c.bytes; });
    each(sums_.compaction, "waybill_compaction_removed_messages", gauge,
         "Messages that compaction has ever removed from the partitions led here.",
         [](const auto& c) { return c.removed; });
    each(sums_.compaction, "waybill_compaction_lag_messages", gauge,
         "Messages after the compacted part of the log, once there is one.",
         [](const auto& c) { return c.dirty; });
  }

  [[nodiscard]] const slow_examples* examples_of(stage until) const {
    return &now_.examples[static_cast<std::size_t>(until)];
  }

  void durations() {
    to_.begin("waybill_confirm_duration_seconds", histogram,
              "Time from the arrival of a batch until its receipts were sent to the producer.");
    to_.add({}, board_.confirms(), examples_of(stage::confirm));
    to_.begin("waybill_commit_duration_seconds", histogram,
              "Time from the creation of a log entry until it was on the leader's disk, and until "
              "it was committed.");
    to_.add(label("until", "own_disk"), sums_.took.own_disk);
    to_.add(label("until", "committed"), sums_.took.committed);
    to_.begin("waybill_delivery_duration_seconds", histogram,
              "Time from the arrival of a message until its first delivery to a group.");
    to_.add({}, sums_.took.delivered, examples_of(stage::delivery));
    to_.begin("waybill_settle_duration_seconds", histogram,
              "Time from the arrival of a message until a group's acknowledgement was committed.");
    to_.add({}, sums_.took.settled, examples_of(stage::settle));
  }

  void deliveries() {
    const auto& rows = sums_.groups;
    to_.begin("waybill_messages_delivered", counter, "Messages delivered to consumers.");
    for (const auto& [labels, g] : rows) {
      to_.add(labels, R"(attempt="first")", g.counted.first);
      to_.add(labels, R"(attempt="again")", g.counted.again);
    }
    each(rows, "waybill_messages_acknowledged", counter,
         "Messages whose acknowledgement was committed.",
         [](const auto& g) { return g.counted.acknowledged; });
    each(rows, "waybill_messages_filtered", counter,
         "Messages that the group's filter did not match.",
         [](const auto& g) { return g.counted.filtered; });
    each(rows, "waybill_messages_refused", counter,
         "Messages that the group's length limit refused; each retry counts again.",
         [](const auto& g) { return g.counted.refused; });
    to_.begin("waybill_attempts_failed", counter, "Failed deliveries, by reason.");
    add_reasons(&group_counters::failed,
                place_of(failed_because::expired)); // the rest fail no attempt
  }

  void add_reasons(counts_by_reason group_counters::*which, std::size_t reasons) {
    std::array<std::string, reason_names.size()> labels;
    std::ranges::transform(reason_names, labels.begin(),
                           [](std::string_view name) { return label("why", name); });
    for (const auto& [row, g] : sums_.groups)
      for (std::size_t i = 0; i < reasons; ++i)
        to_.add(row, labels[i], (g.counted.*which)[i]);
  }

  void groups() {
    const auto& rows = sums_.groups;
    to_.begin("waybill_group_messages", gauge,
              "Messages that the group has not settled: ready, unacked or delayed.");
    for (const auto& [labels, g] : rows) {
      to_.add(labels, R"(state="ready")", g.ready);
      to_.add(labels, R"(state="leased")", g.leased);
      to_.add(labels, R"(state="delayed")", g.delayed);
    }
    oldest(rows, "waybill_group_oldest_timestamp_seconds",
           "Publish time of the group's oldest unsettled message that is due");
    each(rows, "waybill_group_consumers", gauge,
         "Consumers of the group; every leader of the topic counts each of them, so combine nodes "
         "with max, not sum.",
         [](const auto& g) { return g.consumers; });
    each(rows, "waybill_group_held_back", gauge,
         "Partitions in which the group gets no new messages, because too many are stuck.",
         [](const auto& g) { return g.held_back; });
    each(sums_.topics, "waybill_groups_expired", counter,
         "Groups removed for lack of a consumer, once for each partition.",
         [](const auto& t) { return t.groups_expired; });
  }

  void dead_letters() {
    const auto& rows = sums_.groups;
    each(rows, "waybill_group_dead_letters", gauge, "Dead letters that the group holds.",
         [](const auto& g) { return g.dead_held; });
    to_.begin("waybill_dead_letters", counter, "Messages that became dead letters, by reason.");
    add_reasons(&group_counters::dead, reason_names.size());
    each(rows, "waybill_letters_redriven", counter, "Dead letters redriven.",
         [](const auto& g) { return g.counted.redriven; });
    each(rows, "waybill_letters_purged", counter, "Dead letters deleted.",
         [](const auto& g) { return g.counted.purged; });
    std::uint64_t under_way = 0, in_doubt = 0;
    for (const auto& row : rows) {
      under_way += row.figures.on_their_way;
      in_doubt += row.figures.in_doubt;
    }
    to_.begin("waybill_transfers", gauge, "Redrives of dead letters to another partition.");
    to_.add(label("state", "under_way"), under_way);
    to_.add(label("state", "in_doubt"), in_doubt);
  }

  void partitions() {
    to_.begin("waybill_partitions", gauge, "Partitions of which this node has a replica.");
    to_.add(label("state", "leading"), now_.partitions.size());
    to_.add(label("state", "following"), board_.following);
    to_.add(label("state", "offline"), board_.offline);
    to_.one("waybill_partitions_waiting", gauge,
            "Partitions that cannot confirm messages, because too few of their replicas respond.",
            sums_.waiting);
    to_.one("waybill_partitions_under_replicated", gauge,
            "Partitions with fewer in-sync replicas than configured.", sums_.under_replicated);
    to_.one("waybill_partitions_at_minimum", gauge,
            "Partitions that stop confirming messages if one more replica fails.",
            sums_.at_minimum);
    to_.one("waybill_leader_changes", counter,
            "Times that this node became the leader of a partition.", now_.leaderships);
  }

  void peers() {
    to_.begin(
        "waybill_replica_behind_entries", gauge,
        "Replication lag of another node, in entries, over the partitions that this node leads.");
    for (const auto& [node, entries] : sums_.behind)
      to_.add(label("peer", node), entries);
    to_.begin("waybill_peer_reachable", gauge, "Whether another node is reachable from this one.");
    for (const auto& [node, peer] : now_.peers)
      to_.add(label("peer", node), std::uint64_t{peer.is_reachable});
    to_.begin("waybill_peer_clock_offset_seconds", gauge,
              "How far another node's clock is ahead of this one's.");
    for (const auto& [node, peer] : now_.peers)
      if (peer.clock_ahead)
        to_.add(label("peer", node), static_cast<double>(peer.clock_ahead->count()) / 1'000);
    to_.one("waybill_coordinator_connected", gauge,
            "Whether the coordinator is reachable from this node.",
            std::uint64_t{board_.coordinator_up});
  }

  void disk() {
    to_.begin("waybill_sync_duration_seconds", histogram, "Duration of synced writes.");
    to_.add({}, board_.syncs.read());
    const auto now = now_.disk.value_or(disk_figures{});
    to_.one("waybill_syncs", counter, "Calls of fdatasync and fsync.", now.store.sync_calls);
    to_.one("waybill_written_bytes", counter, "Entries written to the journal.",
            now.store.bytes_written);
    to_.one("waybill_pending_bytes", gauge, "Entries waiting to be written.", now.pending_bytes);
    to_.one("waybill_journal_generations", gauge, "Journal generations on disk.",
            now.store.generations);
    to_.begin("waybill_disk_free_bytes", gauge, "Free space on the disk of node.data-dir.");
    if (now_.disk)
      to_.add(now.free_bytes);
    to_.one("waybill_disk_free_min_bytes", gauge,
            "storage.disk-free-min: publishing is refused below this much free space.",
            frame_.bounds.storage.disk_free_min);
    trash();
  }

  void trash() {
    to_.begin("waybill_trash_messages", gauge, "Messages in the trash of this node's replicas.");
    for (const auto& [cause, count] : now_.trash.messages)
      to_.add(label("cause", cause), count);
    to_.one("waybill_trash_bytes", gauge, "Disk space that the trash keeps from being reclaimed.",
            now_.trash.bytes);
    to_.one("waybill_trash_topics", gauge, "Deleted topics in the trash.", now_.trash.topics);
    to_.one("waybill_trash_evictions", counter,
            "Items that this node has had removed before their time.", now_.trash.evictions);
    to_.one("waybill_history_bytes", gauge,
            "Bytes of settled messages that this node keeps as history.", now_.trash.history_bytes);
    to_.one("waybill_history_cuts", counter,
            "Times that this node has had a partition's history shortened for space.",
            now_.trash.history_cuts);
  }

  void books() {
    to_.begin("waybill_audits", counter, "Replica audits completed on this node, by result.");
    for (std::size_t i = 0; i < verdict_names.size(); ++i)
      to_.add(label("verdict", verdict_names[i]), board_.audits[i]);
    to_.begin("waybill_books_oldest_check_timestamp_seconds", gauge,
              "Time of the least recent audit among the partitions that this node leads.");
    if (sums_.oldest_check != wall_time{})
      to_.add({}, since_1970(sums_.oldest_check));
    to_.one("waybill_messages_lost", gauge, "Messages in this node's lists of lost messages.",
            board_.lost.load());
  }

  void backups() {
    const auto labels = [](const backup_status& backup) {
      return label("name", backup.name) + ',' +
             label("kind", backup.is_standby ? "standby" : "backup");
    };
    to_.begin("waybill_backup_reached_timestamp_seconds", gauge,
              "A backup or a standby has every message that was confirmed before this time.");
    for (const auto& backup : now_.backups)
      to_.add(labels(backup), since_1970(backup.reached));
    to_.begin("waybill_backup_lag_seconds", gauge,
              "How far a backup or a standby was behind when it last reported.");
    for (const auto& backup : now_.backups)
      if (backup.reached != wall_time{})
        to_.add(labels(backup),
                microseconds{std::max(backup.noted, backup.reached) - backup.reached});
  }

  void edges() {
    const auto now = board_.edges->read();
    std::vector<labelled<gateway_counts>> rows;
    rows.reserve(now.gateways.size());
    for (std::size_t i = 0; i < now.gateways.size(); ++i)
      rows.push_back({label("protocol", edge_protocol_names[i]), now.gateways[i]});
    each(rows, "waybill_edge_confirmed", counter, "Messages that a gateway confirmed to clients.",
         [](const auto& g) { return g.confirmed; });
    each(rows, "waybill_edge_stored", counter,
         "Messages that partitions stored for a gateway, once for each queue.",
         [](const auto& g) { return g.stored; });
    each(rows, "waybill_edge_missing", gauge,
         "Messages that a gateway confirmed, and that were neither stored nor dropped by rule.",
         [](const auto& g) { return g.missing(); });
    to_.begin("waybill_messages_dropped", counter,
              "Confirmed messages that were dropped by rule or on request, by reason.");
    for (std::size_t i = 0; i < now.dropped.size(); ++i)
      to_.add(label("reason", drop_reason_names[i]), now.dropped[i]);
  }

  void clients() {
    to_.begin("waybill_connections", gauge, "Open client connections.");
    to_.add(label("protocol", "rpc"), board_.connections);
    to_.add(label("protocol", "http"), board_.http_connections);
    to_.begin("waybill_sessions", gauge, "Open client sessions, by kind.");
    to_.add(label("kind", "producer"), board_.producers);
    to_.add(label("kind", "consumer"), board_.consumers);
    to_.begin("waybill_requests_refused", counter, "Batches refused, by reason.");
    for (std::size_t code = 0; code < board_.refused.size(); ++code)
      if (const std::uint64_t times = board_.refused[code])
        to_.add(label("code", to_string(static_cast<ec>(code))), times);
  }

  void memory() {
    const auto& all = *board_.memory;
    const std::array<std::pair<std::string_view, const memory_pool*>, 9> pools{
        {{"publishes", all.publishes.get()},
         {"calls", all.calls.get()},
         {"sockets", all.sockets.get()},
         {"batches", all.batches.get()},
         {"uncommitted", all.uncommitted.get()},
         {"read_ahead", all.read_ahead.get()},
         {"deliveries", all.deliveries.get()},
         {"unpacking", all.unpacking.get()},
         {"producers", all.producers.get()}}};
    to_.one("waybill_memory_max_bytes", gauge,
            "memory.bytes-max: the limit for all caches and buffers.",
            frame_.bounds.memory.bytes_max);
    to_.begin("waybill_memory_pool_used_bytes", gauge, "Memory in use, by kind of buffer.");
    for (const auto& [name, pool] : pools)
      to_.add(label("pool", name), pool->used);
    to_.begin("waybill_memory_pool_max_bytes", gauge,
              "Share of memory.bytes-max, by kind of buffer.");
    for (const auto& [name, pool] : pools)
      to_.add(label("pool", name), pool->limit);
    to_.begin("waybill_memory_pool_denials", counter, "Times that a buffer was refused memory.");
    for (const auto& [name, pool] : pools)
      to_.add(label("pool", name), pool->denials);
    to_.one("waybill_connections_blocked", gauge,
            "AMQP and Kafka connections that are blocked until there is memory to publish.",
            all.blocked_connections.load());
  }

  void limits_used() {
    to_.begin("waybill_limit_used_ratio", gauge,
              "Usage of a configured limit, for the resource that is closest to it.");
    const auto add = [this](std::string_view key, std::uint64_t value) {
      const auto most = std::get<std::uint64_t>(find_limit(key)->read(frame_.bounds));
      to_.add(label("limit", key), static_cast<double>(value) / static_cast<double>(most));
    };
    for (std::size_t i = 0; i < leader_limits.size(); ++i)
      add(leader_limits[i], sums_.fill[i]);
    add("net.connections-max", board_.connections);
    add("http.connections-max", board_.http_connections);
    add("partitions.topics-max", board_.topics);
    add("partitions.partitions-total-max", board_.partitions);
    add("storage.pending-bytes-max", now_.disk ? now_.disk->pending_bytes : 0);
  }

  void http() {
    to_.begin("waybill_http_requests", counter, "HTTP requests answered.");
    for (const auto& [what, times] : now_.http_requests)
      to_.add(label("route", what.first) + ',' + label("status", std::to_string(what.second)),
              times);
    to_.begin("waybill_http_duration_seconds", histogram,
              "Time from an HTTP request until its response was ready.");
    to_.add({}, board_.http_answers.read());
    to_.one("waybill_scrape_duration_seconds", gauge,
            "Time taken to render the previous metrics page.",
            microseconds{board_.page_took.load()});
  }

  const figures_board& board_;
  const metrics_frame& frame_;
  const board_view now_;
  const topic_sums sums_;
  metrics_text to_;
};

} // namespace

std::string metrics_page(const figures_board& board, const metrics_frame& frame, text_form form) {
  return page{board, frame, form}.write();
}

} // namespace waybill
