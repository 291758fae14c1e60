// Writes the flow, replicas and backlog of each partition as metrics.
#include "actors/figures/partitions_page.hpp"

#include "actors/figures/figures_board.hpp"
#include "actors/figures/topic_sums.hpp"

namespace waybill {

namespace {

using partition_rows = std::vector<labelled<std::shared_ptr<const partition_figures>>>;

/// If a partition has two leaderships, because one is ending, the later one counts.
partition_rows rows_of(const board_view& board, std::string_view topic) {
  partition_rows rows;
  for (const auto& each : board.partitions) {
    if (each.figures->topic != topic)
      continue;
    auto labels =
        label("topic", topic) + ',' + label("partition", std::to_string(each.partition.number));
    if (!rows.empty() && rows.back().labels == labels)
      rows.pop_back();
    rows.push_back({std::move(labels), each.figures});
  }
  return rows;
}

void add_flow(metrics_text& to, const partition_rows& rows) {
  to.begin("waybill_partition_messages_confirmed", metric_kind::counter,
           "Messages committed since this node became the leader.");
  for (const auto& [labels, here] : rows)
    to.add(labels, here->counted.messages);
  to.begin("waybill_partition_confirmed_bytes", metric_kind::counter,
           "Size of the committed messages, as stored.");
  for (const auto& [labels, here] : rows)
    to.add(labels, here->counted.bytes);
}

void add_replicas(metrics_text& to, const partition_rows& rows) {
  to.begin("waybill_partition_trouble", metric_kind::gauge,
           "Whether the partition cannot confirm messages, is one failure away from that, or is "
           "under-replicated.");
  for (const auto& [labels, here] : rows) {
    to.add(labels, R"(kind="waiting")", std::uint64_t{here->is_waiting});
    to.add(labels, R"(kind="at_minimum")", std::uint64_t{here->is_at_minimum});
    to.add(labels, R"(kind="under_replicated")", std::uint64_t{here->is_under_replicated});
  }
  to.begin("waybill_partition_replica_behind_entries", metric_kind::gauge,
           "Replication lag of the replica on another node, in entries.");
  for (const auto& [labels, here] : rows)
    for (const auto& [node, entries] : here->behind)
      to.add(labels, label("peer", node), entries);
}

void add_backlog(metrics_text& to, const partition_rows& rows) {
  to.begin("waybill_partition_group_messages", metric_kind::gauge,
           "Messages that the group has not settled in this partition.");
  for (const auto& [labels, here] : rows)
    for (const auto& [group, each] : here->groups) {
      const auto whose = labels + ',' + label("group", group);
      to.add(whose, R"(state="ready")", each.ready);
      to.add(whose, R"(state="leased")", each.leased);
      to.add(whose, R"(state="delayed")", each.delayed);
    }
  to.begin(
      "waybill_partition_group_oldest_timestamp_seconds", metric_kind::gauge,
      "Publish time of the group's oldest unsettled message that is due; absent if there is none.");
  for (const auto& [labels, here] : rows)
    for (const auto& [group, each] : here->groups)
      if (each.oldest != wall_time{})
        to.add(labels + ',' + label("group", group), since_1970(each.oldest));
}

} // namespace

std::string partitions_page(const figures_board& board, std::string_view topic, text_form form) {
  constexpr std::size_t row_bytes = 1'024;
  const auto rows = rows_of(board.view(), topic);
  metrics_text to{form, (rows.size() + 1) * row_bytes};
  add_flow(to, rows);
  add_replicas(to, rows);
  add_backlog(to, rows);
  return std::move(to).finish();
}

} // namespace waybill
