// Reads the board, the store and the alarm desk for the summary of this node.
#include "actors/figures/desk/recorder.hpp"

#include "actors/figures/client_lists.hpp"
#include "actors/figures/connection_registry.hpp"
#include "actors/figures/edge_counters.hpp"
#include "actors/figures/figures_board.hpp"
#include "actors/process_figures.hpp"

#include <filesystem>
#include <random>

namespace waybill {

namespace {

constexpr milliseconds sample_every{5'000};
constexpr milliseconds sample_late{50}; ///< so that an early timer is in the right slot too
/// A series ends with the present, which is at most so old.
constexpr milliseconds series_age_max{2'000};

std::vector<alarm_copy> copies_of(const std::vector<alarm_report>& reports) {
  std::vector<alarm_copy> all;
  all.reserve(reports.size());
  for (const auto& each : reports)
    all.push_back({each});
  return all;
}

std::uint64_t draw_summary_source() {
  std::random_device source;
  return std::uniform_int_distribution<std::uint64_t>{1}(source);
}

} // namespace

figures_recorder::figures_recorder(desk_scope& scope)
    : scope_{scope}, reports_{draw_summary_source(), scope.now().steady},
      series_{scope.node->bounds.http.series_bytes / 4 * 3},
      topic_series_{scope.node->bounds.http.series_bytes / 4, group_wish::subject::topic} {
  sample();
}

/// All nodes sample at the same moments of the wall clock. So a partition that changes its leader
/// is rarely in two samples, or in none.
void figures_recorder::sample() {
  const auto now = scope_.now();
  const auto board = scope_.node->figures->view();
  check_edges();
  if (const auto jump = clock_.look(now))
    tell_event(*scope_.self, {"clock-jumped", scope_.node->node, alarm_level::warning,
                              "the clock of node " + scope_.node->node + " has jumped " +
                                  (jump->count() > 0 ? "ahead" : "back") + " by " +
                                  to_string(limit_value{std::chrono::round<std::chrono::seconds>(
                                      std::chrono::abs(*jump))})});
  reports_.sample(board, now.steady);
  const auto slot = slot_at(now.wall);
  const auto led = reports_.all();
  series_.record(slot, led);
  topic_series_.record(slot, led);
  recorded_ = now.steady;
  trends_.record_rates(slot, led);
  trends_.record_confirms(slot, scope_.node->figures->confirms());
  if (board.disk)
    trends_.record_disk(now.steady, board.disk->free_bytes);
  sample_node(board, now);
  scope_.after(sample_every - scope_.now().wall.time_since_epoch() % sample_every + sample_late,
               [this] { sample(); });
}

/// @pre `trends_` has this sample
void figures_recorder::sample_node(const board_view& board, const moment& now) {
  const auto process = read_process_usage();
  const auto cpu_used = process.cpu_user + process.cpu_system;
  if (cpu_read_ && now.steady > *cpu_read_)
    usage_.cpu_cores =
        std::chrono::duration<float>{cpu_used - cpu_used_} / (now.steady - *cpu_read_);
  cpu_used_ = cpu_used;
  cpu_read_ = now.steady;
  usage_.memory_bytes = process.memory_bytes;
  usage_.connections = scope_.node->figures->clients->size();
  history_.record(trends_.flow().back(), reports_.all(), usage_,
                  board.disk ? board.disk->free_bytes : 0);
}

static group_part serve_connections(const group_wish& request, const node_context& node,
                                    wall_time now) {
  auto& registry = *node.figures->clients;
  group_part part;
  if (request.detail == connection_detail::amqp_totals) {
    std::tie(part.amqp_connections, part.amqp_channels) = registry.count_amqp();
  } else if (!request.close) {
    part = connections_for(request, registry.connections());
    registry.add_traffic(part.connections, now);
    if (request.detail == connection_detail::amqp_channels &&
        !registry.add_channels(part.connections, channel_rows_max))
      part.is_truncated = true;
  } else if (request.close->node == node.node) {
    if (auto closed = registry.close(request.close->id, request.close->reason))
      part.connections.push_back(*std::move(closed));
  }
  part.knows_closing = true;
  return part;
}

group_part figures_recorder::part_for(const group_wish& wish) {
  const auto& board = *scope_.node->figures;
  group_part part;
  switch (wish.about) {
  case group_wish::subject::group:
  case group_wish::subject::topic:
    part = series_for(wish);
    break;
  case group_wish::subject::node:
    part.node_points = history_.points(wish.what);
    break;
  case group_wish::subject::connections:
    part = serve_connections(wish, *scope_.node, scope_.now().wall);
    break;
  case group_wish::subject::consumers:
    part = consumers_for(wish, board.clients->consumers(), board.view());
    break;
  }
  part.knows_subject = true;
  return part;
}

group_part figures_recorder::series_for(const group_wish& wish) {
  if (const auto now = scope_.now(); now.steady - recorded_ > series_age_max) {
    const auto led = reports_.all();
    series_.refresh(slot_at(now.wall), led);
    topic_series_.refresh(slot_at(now.wall), led);
    recorded_ = now.steady;
  }
  return (wish.about == group_wish::subject::topic ? topic_series_ : series_).part_for(wish);
}

void figures_recorder::tell_changes(const summary_cursor& known, answer_to<summary_ptr> answer) {
  const auto with_alarms = [this, known, answer](const result<alarm_news_ptr>& alarms) {
    if (!alarms)
      return answer(alarms.error());
    const auto& node = *scope_.node;
    const auto board = node.figures->view();
    const auto now = scope_.now();
    const auto store = board.disk ? board.disk->store : store_statistics{};
    const own_summary::log_source logs{
        store.generations_destroyed + store.entries_rewritten,
        [&node](partition_id each) { return log_extent::read(*node.data, each); }};
    reports_.look(board, now.steady, logs);
    trends_.record_confirms(slot_at(now.wall), node.figures->confirms());
    auto made = reports_.changes_after(known);
    made.facts = facts(board);
    made.facts.edges = check_edges();
    const auto& news = **alarms;
    made.alarms = {news.last, copies_of(news.raised), news.unlisted, copies_of(news.changes)};
    answer(std::make_shared<const node_summary>(std::move(made)));
  };
  scope_.ask<alarm_news_ptr>(
      scope_.find<alarm_desk_actor>(role::alarm_desk), with_alarms, atom::follow_v,
      known.source == reports_.source() ? known.alarms : std::uint64_t{0}, milliseconds{0});
}

edge_counts figures_recorder::check_edges() {
  const auto now = scope_.node->figures->edges->read();
  for (std::size_t i = 0; i < now.gateways.size(); ++i) {
    const auto missing = now.gateways[i].missing();
    if (missing <= missing_[i])
      continue;
    missing_[i] = missing;
    const std::string protocol{edge_protocol_names[i]};
    raise_alarm(*scope_.self,
                {.name = "confirmed-not-stored",
                 .subject = protocol,
                 .level = alarm_level::critical,
                 .detail = "the " + protocol + " gateway of node " + scope_.node->node +
                           " has confirmed more messages than the partitions stored: " +
                           std::to_string(missing) + " missing since the node started",
                 .anew = true});
  }
  return now;
}

node_facts figures_recorder::facts(const board_view& board) const {
  const auto& node = *scope_.node;
  node_facts made{node.label.version, node.label.http_address, {}, trends_.flow()};
  made.usage = usage_;
  made.memory_bytes_max = node.bounds.memory.bytes_max;
  made.usage->connections = node.figures->clients->size();
  std::error_code unknown;
  const auto space = std::filesystem::space(node.label.data_dir, unknown);
  if (!board.disk || unknown)
    return made;
  const auto free = board.disk->free_bytes, least = node.bounds.storage.disk_free_min;
  made.disk = {space.capacity, free, least, trends_.lasting(free - std::min(free, least))};
  return made;
}

} // namespace waybill
