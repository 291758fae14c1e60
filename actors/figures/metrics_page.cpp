// Writes each metric of a node, with its name and help text.
#include "actors/figures/metrics_page.hpp"

#include "actors/figures/topic_sums.hpp"

#include <algorithm>

namespace waybill {

namespace {

class page {
  using enum metric_kind;

public:
  page(const figures_board& board, const metrics_frame& frame, text_form form)
      : board_{board}, frame_{frame}, now_{board.view()},
        sums_{sum_up(now_, frame.bounds.http.metrics_topics_max)}, to_{form, frame.bytes} {}

  std::string write() && {
    process();
    alarms();
    topics();
    durations();
    deliveries();
    groups();
    dead_letters();
    partitions();
    peers();
    disk();
    books();
    edges();
    clients();
    memory();
    limits_used();
    http();
    return std::move(to_).finish();
  }

private:
  template <class Value>
  void one(std::string_view name, metric_kind kind, std::string_view help, Value value) {
    to_.begin(name, kind, help);
    if constexpr (std::is_same_v<Value, microseconds>)
      to_.add({}, value);
    else
      to_.add(std::uint64_t{value});
  }

  /// One value of each row.
  template <class Figures, class Value>
  void each(const std::vector<labelled<Figures>>& rows, std::string_view name, metric_kind kind,
            std::string_view help, Value value) {
    to_.begin(name, kind, help);
    for (const auto& row : rows)
      to_.add(row.labels, value(row.figures));
  }

  void process() {
    const auto& used = frame_.used;
    to_.begin("waybill_build_info", gauge, "Which version runs; always 1.");
    to_.add(label("version", frame_.version), std::uint64_t{1});
    one("process_cpu_seconds", counter, "Processor time that the node has used.",
        used.cpu_user + used.cpu_system);
    one("process_resident_memory_bytes", gauge, "Memory that the node has now.", used.memory_bytes);
    one("process_start_time_seconds", gauge, "When the node was started.",
        since_1970(board_.started));
    one("process_open_fds", gauge, "Files and connections that are open.", used.open_files);
    one("process_max_fds", gauge, "How many may be open.", used.open_files_max);
  }

  void alarms() {
    to_.begin("waybill_alarms", gauge, "Alarms that stand; waybill alarms tells them in words.");
    for (const auto& [kind, count] : now_.alarms)
      to_.add(label("name", kind.first) + ',' + label("level", to_string(kind.second)), count);
  }

  void topics() {
    const auto& rows = sums_.topics;
    each(rows, "waybill_messages_confirmed", counter, "Messages that were committed.",
         [](const auto& t) { return t.messages; });
    each(rows, "waybill_confirmed_bytes", counter, "What they weigh, as they are kept.",
         [](const auto& t) { return t.bytes; });
    each(rows, "waybill_batches_confirmed", counter, "Batches that these messages came in.",
         [](const auto& t) { return t.batches; });
    each(rows, "waybill_batches_repeated", counter,
         "Batches that came again, and were not taken twice.",
         [](const auto& t) { return t.repeated; });
    one("waybill_metrics_left_out", gauge,
        "Topics without series of their own: more are led here than http.metrics-topics-max.",
        sums_.left_out);
  }

  [[nodiscard]] const slow_examples* examples_of(stage until) const {
    return &now_.examples[static_cast<std::size_t>(until)];
  }

  void durations() {
    to_.begin("waybill_confirm_duration_seconds", histogram,
              "From a batch's arrival until its producer was sent the receipts.");
    to_.add({}, board_.confirms(), examples_of(stage::confirm));
    to_.begin(
        "waybill_commit_duration_seconds", histogram,
        "From an entry's beginning until the leader's disk had it, and until it was committed.");
    to_.add(label("until", "own_disk"), sums_.took.own_disk);
    to_.add(label("until", "committed"), sums_.took.committed);
    to_.begin("waybill_delivery_duration_seconds", histogram,
              "From a message's arrival until a group first got it.");
    to_.add({}, sums_.took.delivered, examples_of(stage::delivery));
    to_.begin("waybill_settle_duration_seconds", histogram,
              "From a message's arrival until a group's acknowledgement was committed.");
    to_.add({}, sums_.took.settled, examples_of(stage::settle));
  }

  void deliveries() {
    const auto& rows = sums_.groups;
    to_.begin("waybill_messages_delivered", counter, "Messages that went to consumers.");
    for (const auto& [labels, g] : rows) {
      to_.add(labels, R"(attempt="first")", g.counted.first);
      to_.add(labels, R"(attempt="again")", g.counted.again);
    }
    each(rows, "waybill_messages_acknowledged", counter,
         "Messages whose acknowledgement was committed.",
         [](const auto& g) { return g.counted.acknowledged; });
    to_.begin("waybill_attempts_failed", counter, "Deliveries that settled nothing, and why.");
    add_reasons(&group_counters::failed, reason_names.size() - 1); // no attempt expires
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
    to_.begin(
        "waybill_group_messages", gauge,
        "Messages that the group has not settled: ready, with consumers, or waiting for their "
        "time.");
    for (const auto& [labels, g] : rows) {
      to_.add(labels, R"(state="ready")", g.ready);
      to_.add(labels, R"(state="leased")", g.leased);
      to_.add(labels, R"(state="delayed")", g.delayed);
    }
    to_.begin("waybill_group_oldest_timestamp_seconds", gauge,
              "When the oldest message was published that the group should have settled; absent: "
              "there is none.");
    for (const auto& [labels, g] : rows)
      if (g.oldest != wall_time{})
        to_.add(labels, since_1970(g.oldest));
    each(rows, "waybill_group_consumers", gauge,
         "Consumers of the group; every leader of the topic counts each of them, so combine nodes "
         "with max, not sum.",
         [](const auto& g) { return g.consumers; });
    each(rows, "waybill_group_held_back", gauge,
         "Partitions in which the group gets nothing new, for too much of it is stuck.",
         [](const auto& g) { return g.held_back; });
  }

  void dead_letters() {
    const auto& rows = sums_.groups;
    each(rows, "waybill_group_dead_letters", gauge, "Dead letters that the group holds.",
         [](const auto& g) { return g.dead_held; });
    to_.begin("waybill_dead_letters", counter, "Messages that became dead letters, and why.");
    add_reasons(&group_counters::dead, reason_names.size());
    each(rows, "waybill_letters_redriven", counter, "Dead letters that were sent back to work.",
         [](const auto& g) { return g.counted.redriven; });
    each(rows, "waybill_letters_purged", counter, "Dead letters that were removed for good.",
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
    one("waybill_partitions_waiting", gauge,
        "Partitions that confirm nothing now, for too few of their replicas answer.",
        sums_.waiting);
    one("waybill_partitions_under_replicated", gauge,
        "Partitions with fewer replicas in sync than they should have.", sums_.under_replicated);
    one("waybill_partitions_at_minimum", gauge,
        "Partitions that confirm nothing when one more replica fails.", sums_.at_minimum);
    one("waybill_leader_changes", counter, "Times that this node began to lead a partition.",
        now_.leaderships);
  }

  void peers() {
    to_.begin("waybill_replica_behind_entries", gauge,
              "Entries that the replicas on another node lack of what is led here.");
    for (const auto& [node, entries] : sums_.behind)
      to_.add(label("peer", node), entries);
    to_.begin("waybill_peer_reachable", gauge, "Whether another node answers this one.");
    for (const auto& [node, peer] : now_.peers)
      to_.add(label("peer", node), std::uint64_t{peer.is_reachable});
    to_.begin("waybill_peer_clock_offset_seconds", gauge,
              "How far another node's clock is ahead of this one's.");
    for (const auto& [node, peer] : now_.peers)
      if (peer.clock_ahead)
        to_.add(label("peer", node), static_cast<double>(peer.clock_ahead->count()) / 1'000);
    one("waybill_coordinator_connected", gauge, "Whether the coordinator answers this node.",
        std::uint64_t{board_.coordinator_up});
  }

  void disk() {
    to_.begin("waybill_sync_duration_seconds", histogram, "How long a synced write took.");
    to_.add({}, board_.syncs.read());
    const auto now = now_.disk.value_or(disk_figures{});
    one("waybill_syncs", counter, "Calls of fdatasync and fsync.", now.store.sync_calls);
    one("waybill_written_bytes", counter, "Entries written to the journal.",
        now.store.bytes_written);
    one("waybill_pending_bytes", gauge, "Entries that wait to be written.", now.pending_bytes);
    one("waybill_journal_generations", gauge, "Generations of the journal that are kept.",
        now.store.generations);
    to_.begin("waybill_disk_free_bytes", gauge, "Free space on the disk of node.data-dir.");
    if (now_.disk)
      to_.add(now.free_bytes);
    one("waybill_disk_free_min_bytes", gauge,
        "storage.disk-free-min: with less free space publishing is refused.",
        frame_.bounds.storage.disk_free_min);
  }

  void books() {
    to_.begin("waybill_audits", counter, "Audits of a copy's books that ended here, and how.");
    for (std::size_t i = 0; i < verdict_names.size(); ++i)
      to_.add(label("verdict", verdict_names[i]), board_.audits[i]);
    to_.begin("waybill_books_oldest_check_timestamp_seconds", gauge,
              "Of the partitions led here: when the books were checked that wait for it longest.");
    if (sums_.oldest_check != wall_time{})
      to_.add({}, since_1970(sums_.oldest_check));
    one("waybill_messages_lost", gauge, "Messages that this node's lists of losses name.",
        board_.lost.load());
  }

  void edges() {
    const auto now = board_.edges.read();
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
              "Confirmed messages that were dropped by rule or on request, and why.");
    for (std::size_t i = 0; i < now.dropped.size(); ++i)
      to_.add(label("reason", drop_reason_names[i]), now.dropped[i]);
  }

  void clients() {
    to_.begin("waybill_connections", gauge, "Connections of clients.");
    to_.add(label("protocol", "rpc"), board_.connections);
    to_.add(label("protocol", "http"), board_.http_connections);
    to_.begin("waybill_sessions", gauge, "What clients have open.");
    to_.add(label("kind", "producer"), board_.producers);
    to_.add(label("kind", "consumer"), board_.consumers);
    to_.begin("waybill_requests_refused", counter, "Batches that producers were refused, and why.");
    for (std::size_t code = 0; code < board_.refused.size(); ++code)
      if (const std::uint64_t times = board_.refused[code])
        to_.add(label("code", to_string(static_cast<ec>(code))), times);
  }

  void memory() {
    const auto& all = *board_.memory;
    const std::array<std::pair<std::string_view, const memory_pool*>, 7> pools{
        {{"publishes", all.publishes.get()},
         {"calls", all.calls.get()},
         {"sockets", all.sockets.get()},
         {"batches", all.batches.get()},
         {"uncommitted", all.uncommitted.get()},
         {"read_ahead", all.read_ahead.get()},
         {"deliveries", all.deliveries.get()}}};
    one("waybill_memory_max_bytes", gauge, "memory.bytes-max: the bound of all caches and buffers.",
        frame_.bounds.memory.bytes_max);
    to_.begin("waybill_memory_pool_used_bytes", gauge, "What one kind of buffer holds.");
    for (const auto& [name, pool] : pools)
      to_.add(label("pool", name), pool->used);
    to_.begin("waybill_memory_pool_max_bytes", gauge, "That kind's share of memory.bytes-max.");
    for (const auto& [name, pool] : pools)
      to_.add(label("pool", name), pool->limit);
    to_.begin("waybill_memory_pool_denials", counter, "Times that a buffer found no room.");
    for (const auto& [name, pool] : pools)
      to_.add(label("pool", name), pool->denials);
    one("waybill_connections_blocked", gauge, "AMQP connections that wait for memory to publish.",
        all.blocked_connections.load());
  }

  void limits_used() {
    to_.begin("waybill_limit_used_ratio", gauge,
              "How full something is that ends at a limit of the configuration: the fullest of its "
              "kind.");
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
    to_.begin("waybill_http_requests", counter, "Requests over HTTP that were answered.");
    for (const auto& [what, times] : now_.http_requests)
      to_.add(label("route", what.first) + ',' + label("status", std::to_string(what.second)),
              times);
    to_.begin("waybill_http_duration_seconds", histogram,
              "From a request over HTTP until its answer was there.");
    to_.add({}, board_.http_answers.read());
    one("waybill_scrape_duration_seconds", gauge, "How long it took to write the last such page.",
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
