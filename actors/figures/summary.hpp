// The figures that one node tells another while somebody looks. Plain values. They cross between
// nodes (actors/crossing.cpp). Source: docs/console.md.
#pragma once

#include "actors/figures/client_info.hpp"
#include "actors/figures/partition_figures.hpp"
#include "actors/rules/alarms/alarms.hpp"
#include "actors/rules/books/ledger.hpp"
#include "actors/rules/serving/partition_view.hpp"
#include "storage/model/edge_counts.hpp"

#include <map>
#include <memory>
#include <optional>

namespace waybill {

inline constexpr std::chrono::seconds slot_length{10};
/// Ten seconds of the wall clock, counted from its epoch: every node samples in the same ones.
using time_slot = std::uint32_t;
[[nodiscard]] constexpr time_slot slot_at(wall_time at) {
  return static_cast<time_slot>(at.time_since_epoch() / slot_length);
}
[[nodiscard]] constexpr wall_time time_of_slot(time_slot slot) {
  return wall_time{slot * slot_length};
}

/// The clock's epoch stands for no time.
[[nodiscard]] constexpr wall_time earlier_of(const std::pair<wall_time, wall_time>& times) {
  const auto& [a, b] = times;
  return a == wall_time{} || (b != wall_time{} && b < a) ? b : a;
}

// ---- A node's board -----------------------------------------------------------------------------

/// What an asker has of a node's board.
struct summary_cursor {
  std::uint64_t source = 0;  ///< names the desk that gave the numbers; 0: the asker has nothing
  std::uint64_t version = 0; ///< of the last report
  std::uint64_t alarms = 0;  ///< the number of the last change
  std::uint64_t rows_max = 4'000; ///< partitions and groups in one answer, but for its last report
};

/// Messages a second.
struct group_rates {
  double out = 0;  ///< acknowledged
  double dead = 0; ///< became dead letters
  friend bool operator==(const group_rates&, const group_rates&) = default;
};

struct partition_report {
  partition_id partition;
  partition_view view;
  double in = 0;                              ///< messages confirmed a second
  std::map<std::string, group_rates> rates{}; ///< of the groups that have any
  books_checks books{};
  std::optional<std::uint64_t> held_bytes{}; ///< of one replica; none: not known

  [[nodiscard]] group_rates rates_of(const std::string& group) const {
    const auto found = rates.find(group);
    return found == rates.end() ? group_rates{} : found->second;
  }
};
using report_ptr = std::shared_ptr<const partition_report>;

/// All that a node leads, in one slot.
struct flow_point {
  time_slot slot = 0;
  double in = 0, out = 0;                                      ///< messages a second
  std::array<std::uint64_t, quick_histogram::size> confirms{}; ///< batches, by how long they took
};

struct disk_outlook {
  std::uint64_t bytes = 0, free_bytes = 0, free_min_bytes = 0;
  std::optional<milliseconds> full_in{}; ///< none: it does not fill, or it is too early to say
};

/// What a node's process uses.
struct node_usage {
  std::uint64_t memory_bytes = 0; ///< resident
  float cpu_cores = 0;            ///< 1: one core is busy
  std::uint64_t connections = 0;  ///< as `connection_registry` lists them
};

struct node_facts {
  std::string version, http_address;
  std::optional<disk_outlook> disk{};
  std::vector<flow_point> flow{};     ///< ascending
  std::optional<edge_counts> edges{}; ///< every summary has it
  std::optional<node_usage> usage{};  ///< likewise
  std::uint64_t memory_bytes_max = 0; ///< `memory.bytes-max` in effect
};

/// A type of its own, because CAF leaves an `alarm_report` out when it writes a message.
struct alarm_copy : alarm_report {};
/// As `alarm_news`.
struct alarm_summary {
  std::uint64_t last = 0;
  std::vector<alarm_copy> raised{};
  std::uint64_t unlisted = 0;
  std::vector<alarm_copy> changes{};
};

/// The answer to a cursor. No report says that a leadership has ended: every node knows who leads.
struct node_summary {
  std::uint64_t source = 0, version = 0; ///< for the next cursor
  bool has_more = false;
  std::vector<report_ptr> partitions{}; ///< those that have changed
  node_facts facts{};
  alarm_summary alarms{};
};

// ---- Requests to all nodes ----------------------------------------------------------------------

/// What a request for connections gets. The lists of AMQP's may be longer.
enum class connection_detail : std::uint8_t { all_protocols, amqp, amqp_channels, amqp_totals };

struct connection_closing {
  std::string node;
  std::uint64_t id = 0;
  std::string reason{}; ///< for the client, if its protocol can carry one
};

struct group_wish {
  enum class kind : std::uint8_t { fine_series, coarse_series, reasons };
  enum class subject : std::uint8_t { group, topic, node, connections, consumers };
  kind what = kind::fine_series;
  topic_id topic;
  std::string group;
  /// For reasons: the node that is to count each partition, so that none is counted twice.
  std::vector<std::string> leaders{};
  subject about = subject::group;
  std::string topic_name{}; ///< for consumers; empty, like `group`: all
  std::string pattern{};    ///< for connections and consumers; empty: all
  connection_detail detail = connection_detail::all_protocols;
  /// For connections: that node closes this one, and lists no other.
  std::optional<connection_closing> close{};
};

/// A group, summed over some partitions. A point holds until the next one.
struct series_point {
  time_slot slot = 0;
  std::uint32_t partitions = 0; ///< 0: nothing is known of this time
  std::uint64_t ready = 0, dead = 0;
  wall_time oldest{};    ///< as in `group_view`
  float in = 0, out = 0; ///< messages a second
  friend bool operator==(const series_point&, const series_point&) = default;
};

/// A node in one step of its history: the last levels, and the mean rates.
struct node_point {
  time_slot slot = 0;
  float in = 0, out = 0;        ///< messages a second, in the partitions that it leads
  std::uint64_t ready = 0;      ///< of all groups in those partitions
  float confirm_p99_ms = 0;     ///< the highest in the step; 0: nothing was confirmed
  std::uint64_t free_bytes = 0; ///< on its disk
  node_usage usage{};
};

struct reason_count {
  failed_because why = failed_because::nack;
  std::optional<std::string> shape{}; ///< none: the shapes that found no room
  std::string example{};
  std::uint64_t letters = 0;
  wall_time first{}, last{}; ///< when they died
};

/// One node's answer to a wish.
struct group_part {
  std::vector<series_point> points{}; ///< ascending
  bool is_kept = true;                ///< false: the node has no room for the group's series
  std::vector<reason_count> reasons{};
  std::uint32_t counted = 0;  ///< partitions whose dead letters are in `reasons`
  wall_time counted_at{};     ///< the oldest of those counts
  bool is_counting = false;   ///< some count is not current
  std::uint64_t read = 0;     ///< dead letters that the newest counts have, or have so far
  bool knows_subject = false; ///< only for 0.3.0, which ignores an answer without it
  std::vector<node_point> node_points{}; ///< ascending
  std::vector<connection_info> connections{};
  std::vector<consumer_info> consumers{};
  bool is_truncated = false;  ///< the node has more connections or consumers
  bool knows_closing = false; ///< likewise, for an answer about connections
  std::uint64_t amqp_connections = 0, amqp_channels = 0; ///< for `amqp_totals`
};

} // namespace waybill

/// As the list of actors/crossing.hpp. These cross only behind pointers, so that few sources need
/// to know them.
#define WAYBILL_CROSSING_FIGURES(X)                                                                \
  X(summary_cursor, 4)                                                                             \
  X(books_check, 4)                                                                                \
  X(group_rates, 2)                                                                                \
  X(partition_report, 6)                                                                           \
  X(flow_point, 4)                                                                                 \
  X(disk_outlook, 4)                                                                               \
  X(gateway_counts, 7)                                                                             \
  X(edge_counts, 4, 3)                                                                             \
  X(node_usage, 3)                                                                                 \
  X(node_facts, 7)                                                                                 \
  X(alarm_copy, 10)                                                                                \
  X(alarm_summary, 4)                                                                              \
  X(node_summary, 6)                                                                               \
  X(connection_closing, 3)                                                                         \
  X(group_wish, 9)                                                                                 \
  X(series_point, 7)                                                                               \
  X(reason_count, 6)                                                                               \
  X(node_point, 7)                                                                                 \
  X(connection_traffic, 4)                                                                         \
  X(channel_info, 7)                                                                               \
  X(amqp_connection_info, 5)                                                                       \
  X(connection_info, 13)                                                                           \
  X(consumer_info, 12)                                                                             \
  X(group_part, 15)
